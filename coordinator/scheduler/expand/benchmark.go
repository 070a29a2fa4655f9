package expand

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// benchmarkPriority is the lowest priority that a job file allows.
const benchmarkPriority = -100

// BenchmarkFile returns the job file of a benchmark job. It omits searches and cross-validation, whose workers train.workers does
// not limit, and the keys that would change production.
func BenchmarkFile(q wire.BenchmarkRequest) (string, error) {
	spec, err := jobfile.ParseStored("job file", q.Spec)
	if err != nil {
		return "", err
	}
	if spec.Kind != "train" && spec.Kind != "pipeline" {
		return "", fmt.Errorf("kind is %s, but a benchmark needs a job of kind train or pipeline", spec.Kind)
	}
	if spec.HasScriptModel() {
		return "", errors.New("model.kind is script, but a benchmark times only the built-in models")
	}
	spec.Priority = benchmarkPriority
	spec.Fresh = false
	spec.Schedule = jobfile.ScheduleSpec{}
	spec.Tune = jobfile.TuneSpec{}
	spec.CrossValidate = jobfile.CrossValidateSpec{}
	spec.Register = jobfile.RegisterSpec{Model: spec.Register.Model} // the evaluation compares with this model
	spec.Deploy = jobfile.DeploySpec{}
	spec.Score = jobfile.ScoreSpec{}
	spec.Stages = nil

	spec.Train.GPU = cmp.Or(q.GPU, spec.Train.GPU)
	if q.Workers != 0 {
		spec.Train.Workers = jobfile.Workers{Min: 1, Max: q.Workers, Grow: jobfile.GrowAlways}
	}
	if q.Epochs != 0 {
		spec.Train.Epochs = q.Epochs
		spec.Train.Length = ""
		spec.DefaultEpochs = false
	}
	return storedText(spec.WithoutNamesFile())
}

// SubmitStored is like Submit for a job file that is already complete. It adds no defaults or exclusions, and accepts erased uploads.
func SubmitStored(text string, run Run) (Submission, error) {
	spec, err := jobfile.ParseStored("job file", text)
	if err != nil {
		return Submission{}, err
	}
	stages, err := Stages(spec, run)
	return Submission{Spec: spec, Text: text, Stages: stages}, err
}

// BenchmarkStages selects the stages of a benchmark job from those of its job file. They neither read nor fill the cache, and no
// later run builds on them.
func BenchmarkStages(all []wire.Stage, q wire.BenchmarkRequest) ([]wire.Stage, error) {
	var stages []wire.Stage
	for _, s := range all {
		switch {
		case readsData(s.Kind) && q.Input != "":
			s.Inputs = nil // the stage does not run, and an erasure may have deleted its uploads
		case readsData(s.Kind):
		case q.Workers == 0 || !isTimed(s.Kind):
			continue
		case s.GPU == 0 || s.OrCPU: // a training that needs GPUs is limited by its tasks, because the GPUs may be on other workers
			s.WorkerLimit = q.Workers
		}
		s.Version = 0
		s.Line = ""
		s.TrainingSkip = nil
		stages = append(stages, s)
	}
	needsReading := q.Workers == 0 || q.Input != ""
	if needsReading && !readsData(all[0].Kind) {
		return nil, errors.New("the job trains on an imported dataset, so there is nothing to read: set workers, and omit input")
	}
	return stages, nil
}

func readsData(kind stagekind.Kind) bool {
	return kind == stagekind.Import || kind == stagekind.Extract
}

// isTimed reports whether a benchmark runs stages of a kind. A new kind is left out until it is known to change nothing.
func isTimed(kind stagekind.Kind) bool {
	return slices.Contains([]stagekind.Kind{
		stagekind.Validate, stagekind.Features, stagekind.Shard, stagekind.Train, stagekind.Baseline, stagekind.Test, stagekind.Evaluate,
	}, kind)
}
