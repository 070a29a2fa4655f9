package jobfile

import (
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane/support/duration"
)

// checkPipeline checks a job of kind pipeline.
func (d *decoder) checkPipeline(s *Spec) {
	d.checkEvents(s)
	d.checkMask(s.Mask)
	d.checkSplit(&s.Split, s.Data)
	d.checkModel(&s.Model)
	d.checkInputs(s)
	if s.Tune.Trials > 0 {
		d.searched = s.Tune.Space
	}
	d.checkTrain(&s.Train)
	d.checkContributions(s)
	d.checkKindOfTraining(s)
	d.checkRules(s)
	d.checkMastered(s)
	d.checkValidate(s.Validate)
	d.checkFeatures(s.Features)
	d.checkTune(s)
	d.checkCrossValidate(s)
	d.checkModelStages(s)
	d.checkCourse(s)
	if d.has("score") {
		d.checkScore(s)
	}
	d.checkStages(s)
}

// refusePipelineSections rejects the pipeline sections that the job's kind does not support. A score job supports some
// of them.
func (d *decoder) refusePipelineSections(s *Spec) {
	sections := []string{"tune", "cross_validate", "gates", "register", "deploy"}
	if s.Kind != "score" {
		sections = append(sections, "source", "course", "keep_history")
		if d.has("score") {
			d.errorAt("score", "applies only to kinds score and pipeline, but this job is of kind %s%s", s.Kind, s.pipelineAdvice())
		}
	}
	for _, path := range sections {
		if d.has(path) {
			d.errorAt(path, "applies only to kind pipeline, but this job is of kind %s%s", s.Kind, s.pipelineAdvice())
		}
	}
}

// pipelineAdvice returns the end of an error message, with the lines that turn a job of kind train into a pipeline. It returns ""
// for other kinds.
func (s *Spec) pipelineAdvice() string {
	switch {
	case s.Kind != "train":
		return ""
	case s.readsDataset():
		return `: set "kind: pipeline", and name the log's file in data.events`
	}
	return `: set "kind: pipeline"`
}

func (d *decoder) checkValidate(v ValidateSpec) {
	for _, f := range []struct {
		path  string
		value float64
	}{
		{"validate.completeness", v.Completeness},
		{"validate.nulls", v.Nulls},
		{"validate.duplicates", v.Duplicates},
		{"validate.min_class", v.MinClass},
	} {
		if f.value < 0 || f.value > 1 {
			d.errorAt(f.path, "is %v; it must be a fraction between 0 and 1", f.value)
		}
	}
	d.checkDuration("validate.freshness", v.Freshness)
	d.checkDuration("validate.skew", v.Skew)
}

// checkDuration checks a duration, which may be empty.
func (d *decoder) checkDuration(path, value string) {
	if value == "" {
		return
	}
	if t, err := duration.Parse(value); err != nil || t <= 0 {
		d.errorAt(path, "%q is not a duration such as 90m or 48h", value)
	}
}

func (d *decoder) checkFeatures(f FeaturesSpec) {
	if f.Cut != "" && f.Cut != Run {
		if _, err := ParseBound(f.Cut); err != nil {
			d.errorAt("features.cut", "%v", err)
		}
	}
	d.between("features.recent", float64(f.Recent), 0, 1<<16)
	d.checkDuration("features.gap", f.Gap)
}

// PipelineStages returns the names of the built-in stages that a job of kind pipeline has by default, in order.
func PipelineStages() []string {
	return []string{"extract", "validate", "features", "shard", "train", "evaluate"}
}

// checkStages checks the stages that a pipeline has in addition to the built-in ones.
func (d *decoder) checkStages(s *Spec) {
	d.checkNodes("pipeline", s.Stages, s.builtinStages())
	d.checkReserved(s)
	d.checkOmittedInputs(s)
	d.checkBeforeCycles(s)
}

// checkExec checks the command of an exec stage.
func (d *decoder) checkExec(path string, e *ExecSpec) {
	if len(e.Command) == 0 || e.Command[0] == "" {
		d.errorAt(path+".command", "is missing: list the program and its arguments")
	}
	var names []string
	take := func(at, name string) {
		if directory, ok := strings.CutSuffix(name, "/"); ok && LocalFile(directory) {
			d.errorAt(at, "%q ends with a slash: write %s, which may be a file or a directory", name, directory)
		} else if !LocalFile(name) {
			d.errorAt(at, "%q is not a relative path inside the stage's directory", name)
		} else if slices.Contains(names, name) {
			d.errorAt(at, "%q is already the name of another input or output", name)
		}
		names = append(names, name)
	}
	for k, in := range e.Inputs {
		at := fmt.Sprintf("%s.inputs[%d]", path, k)
		take(at+".name", in.Name)
		if in.From == "" {
			d.errorAt(at+".from", "is missing: name STAGE/OUTPUT or a file")
		}
	}
	for k, out := range e.Outputs {
		take(fmt.Sprintf("%s.outputs[%d]", path, k), out)
	}
	for k, v := range e.Env {
		if name, _, ok := strings.Cut(v, "="); !ok || name == "" {
			d.errorAt(fmt.Sprintf("%s.env[%d]", path, k), "must be NAME=VALUE, or NAME=env:NAME for a secret")
		}
	}
	d.between(path+".memory_mb", float64(e.MemoryMB), 0, 1<<24)
	d.checkExecResources(path, e)
}
