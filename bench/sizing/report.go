package sizing

import (
	"cmp"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Report is the result of a benchmark.
type Report struct {
	Epochs  int   `json:"epochs,omitempty"`  // see Benchmark.Epochs
	Reading *Run  `json:"reading,omitempty"` // absent if the job trains on an imported dataset
	Runs    []Run `json:"runs"`
	// Repeat is a second run of one size, which shows the spread of the times. It is absent unless the advice depends on the spread.
	Repeat *Run `json:"repeat,omitempty"`
	// EqualWeights is true if all runs have produced the same weights.
	EqualWeights bool `json:"equal_weights"`
	// WeightsNote says why the weights may differ. Different weights without a note are a fault.
	WeightsNote    string          `json:"weights_note,omitempty"`
	Recommendation *Recommendation `json:"recommendation,omitempty"` // absent without runs
}

// Run is the measurement of one job.
type Run struct {
	Job string `json:"job"`
	Size
	MS      int64   `json:"duration_ms"`       // from the job's submission to its end
	Speedup float64 `json:"speedup,omitempty"` // relative to the first run
	wire.StageUsage
	Stages       []Stage  `json:"stages"`
	Dataset      string   `json:"dataset,omitempty"`
	Weights      string   `json:"weights_sha256,omitempty"`
	Disturbances []string `json:"disturbances,omitempty"`
	// Unchecked says why the CPU readings cannot show whether other work took the workers' cores.
	Unchecked string `json:"unchecked,omitempty"`

	// Answers is the size of the dataset, and Trainers is the number of workers that completed a training step. Only tables show them.
	Answers  int64 `json:"-"`
	Trainers int   `json:"-"`

	limiting Stage
	isErased bool // an erasure has removed the weights, and may have replaced Dataset
}

// Stage is the measurement of one stage.
type Stage struct {
	Name    string `json:"name"`
	MS      int64  `json:"duration_ms"`
	Workers int    `json:"workers"`
	wire.StageUsage
}

// describeRun returns the measurement of a job that has succeeded.
func describeRun(j wire.JobView, size Size) Run {
	run := Run{Job: j.ID, Size: size, MS: j.Ended - j.Submitted, limiting: findLimitingStage(j.Stages)}
	result := j.Result.Decode()
	run.Weights = result.Weights
	if result.Data != nil {
		run.Answers = result.Data.Answers
	}
	run.Trainers = countTrainers(j)
	for _, s := range j.Stages {
		if s.Reused != "" {
			continue
		}
		if s.Kind == stagekind.Shard {
			run.Dataset = s.Resolved["dataset"]
		}
		run.isErased = run.isErased || s.Outputs["weights"] == wire.ErasedFile
		stage := describeStage(s)
		run.Stages = append(run.Stages, stage)
		run.Usage = run.Plus(stage.Usage)
		run.Partial = run.Partial || stage.Partial
	}
	return run
}

// countTrainers counts the workers that completed a training step. A worker that joins too late has a task, but no step. If the
// cluster records no steps, countTrainers counts the workers that had a task.
func countTrainers(j wire.JobView) int {
	trainers := map[string]bool{}
	if j.Training != nil {
		for _, w := range j.Training.Workers {
			if w.FirstStep > 0 {
				trainers[w.Node] = true
			}
		}
	}
	if len(trainers) > 0 {
		return len(trainers)
	}
	for _, s := range j.Stages {
		if s.Kind == stagekind.Train {
			return len(s.Workers)
		}
	}
	return 0
}

func describeStage(s wire.StageView) Stage {
	usage := cmp.Or(s.Usage, &wire.StageUsage{Partial: true})
	return Stage{Name: s.Name, MS: s.Ended - s.Started, Workers: len(s.Workers), StageUsage: *usage}
}

// findLimitingStage follows the dependencies that ended last, back from the job's end, and returns the longest of those stages.
func findLimitingStage(stages []wire.StageView) (longest Stage) {
	candidates := stages
	for len(candidates) > 0 {
		last := slices.MaxFunc(candidates, func(a, b wire.StageView) int { return cmp.Compare(a.Ended, b.Ended) })
		if stage := describeStage(last); longest.Name == "" || stage.MS > longest.MS {
			longest = stage
		}
		isUnrelated := func(s wire.StageView) bool { return !slices.Contains(last.After, s.Name) }
		candidates = slices.DeleteFunc(slices.Clone(stages), isUnrelated)
	}
	return longest
}

// summarize compares the runs.
func (r *Report) summarize(isBF16 bool) {
	if len(r.Runs) == 0 {
		return
	}
	for k := range r.Runs {
		r.Runs[k].Speedup = float64(max(r.Runs[0].MS, 1)) / float64(max(r.Runs[k].MS, 1))
	}
	r.EqualWeights, r.WeightsNote = compareWeights(r.AllRuns(), isBF16)
	r.Recommendation = recommendSize(r.Runs, r.Repeat)
}

// AllRuns returns the runs, with the repeat after the first run of its size.
func (r *Report) AllRuns() (all []Run) {
	for _, run := range r.Runs {
		all = append(all, run)
		if r.Repeat != nil && r.Repeat.Size == run.Size {
			all = append(all, *r.Repeat)
		}
	}
	return all
}

// compareWeights returns the values of Report.EqualWeights and Report.WeightsNote.
func compareWeights(runs []Run, isBF16 bool) (areEqual bool, note string) {
	for k, run := range runs[1:] {
		previous := runs[k]
		switch {
		case run.isErased || previous.isErased || run.Dataset != previous.Dataset:
			note = "an erasure changed the data during the benchmark"
		case run.Weights == previous.Weights:
		case isBF16 && run.GPU:
			note = "bf16 rounds differently on each kind of device"
		default:
			return false, ""
		}
	}
	return note == "", note
}
