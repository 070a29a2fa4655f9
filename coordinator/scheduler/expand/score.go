package expand

import (
	"errors"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/settings"
)

// expandScore returns the stages of a job of kind score: import or extract → score → export. The first stage is omitted
// if the events are already a dataset.
func expandScore(spec jobfile.Spec, run Run) ([]wire.Stage, error) {
	destination, _, _ := strings.Cut(spec.Score.To, "?") // without the URL's query
	if run.Backfill && jobfile.ScoreFormatOf(destination) != "" {
		return nil, errors.New("a backfill would overwrite the file in score.to with past scores: set score.to to a directory")
	}

	b := builder{}
	data, isDataset := strings.CutPrefix(spec.Data.Events, "dataset:")
	switch {
	case isDataset:
		b.addScoring(spec, run, data)
	case spec.Source.Kind == "":
		b.add(importStage(spec))
		b.addScoring(spec, run, "import/"+dataset, "import")
	default:
		spec.Register.Model = ScoreSettings(spec).Model // keep_history refers to the model that is used for scoring
		s := extractStage(&b, spec, run)
		s.Version = run.version(s.Kind)
		s.Fresh = spec.Fresh
		if run.Backfill {
			s.Line = ""
		}
		b.add(s)
		b.addScoring(spec, run, "extract/"+dataset, "extract")
	}
	return b.stages, b.err
}

// addPipelineScoring adds a pipeline's scoring after the last stage that can change the model in production.
// A backfill does not score: its scores for a past time would overwrite the current scores.
func (b *builder) addPipelineScoring(spec jobfile.Spec, run Run) {
	if spec.Scores() && !run.Backfill {
		b.addScoring(spec, run, "validate/"+dataset, lastModelStage(spec))
	}
}

// lastModelStage returns the name of the stage that ends the evaluation, registration and promotion of a regular run's model.
func lastModelStage(spec jobfile.Spec) string {
	switch {
	case spec.Register.Model == "":
		return evaluate
	case spec.Register.Promote:
		return spec.PromoteStage()
	}
	return register
}

// addScoring adds the stages that score a dataset. The argument data is the dataset's hash, or the name of a stage's
// output.
func (b *builder) addScoring(spec jobfile.Spec, run Run, data string, after ...string) {
	b.addAfter(scoreStage(b, spec, run, data), after...)
	b.addAfter(exportStage(b, spec, run, data), jobfile.ScoreStage)
}

// scoreStage returns the stage that scores a dataset, with one task for each part of the dataset.
func scoreStage(b *builder, spec jobfile.Spec, run Run, data string) wire.Stage {
	set := ScoreSettings(spec)
	set.At = run.At
	if spec.Score.At != jobfile.Run {
		at, err := jobfile.ParseBound(spec.Score.At)
		b.addError(err)
		set.At = at.UnixMilli()
	}
	if spec.Kind == "score" { // a pipeline scores its validated dataset, which lacks the excluded answers
		set.Exclude = jobfile.ExclusionSet(spec.Data.Exclude)
	}

	inputs := map[string]string{dataset: data}
	if spec.HasHistory() {
		inputs[extraction] = "extract/" + extraction // has the times of attempts that follow a file without dates
	}
	return wire.Stage{
		Name:     jobfile.ScoreStage,
		Kind:     stagekind.Score,
		Tasks:    dataplane.Parts,
		Inputs:   inputs,
		Settings: b.settings(set),
	}
}

// exportStage returns the stage that writes the scores to score.to.
func exportStage(b *builder, spec jobfile.Spec, run Run, data string) wire.Stage {
	inputs := map[string]string{dataset: data}
	for k := range dataplane.Parts {
		part := stagekind.ScorePart(k)
		inputs[part] = jobfile.ScoreStage + "/" + part
	}
	set := wire.ExportSettings{
		To:      spec.Score.To,
		Format:  spec.Score.Format,
		FixedAt: run.Backfill || spec.Score.At != jobfile.Run,
	}
	return wire.Stage{
		Name:     jobfile.ExportStage,
		Kind:     stagekind.Export,
		Inputs:   inputs,
		Retries:  sourceRetries,
		Settings: b.settings(set),
	}
}

// ScoreSettings returns the settings of a job's score stage, without the time. If score.model names no version, the
// production version is used. A job of kind score then falls back to the latest version.
func ScoreSettings(spec jobfile.Spec) wire.ScoreSettings {
	name, version, _ := strings.Cut(spec.Score.Model, "@")
	set := wire.ScoreSettings{Model: name, Versions: []string{version}}
	if version == "" {
		set.Versions[0] = string(wire.Production)
		if spec.Kind == "score" {
			set.Versions = append(set.Versions, wire.Latest)
		}
	}
	if spec.Kind == "score" && spec.Source.Kind == settings.Attempts {
		set.Attempts = new(courseSettings(spec))
	}
	return set
}
