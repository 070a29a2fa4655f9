package sizing

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// minSavingPercent is the part of a run's time that more hardware must save to be recommended. Each size runs only once, so a smaller
// difference may also be noise.
const minSavingPercent = 20

// Report is the result of a benchmark.
type Report struct {
	Epochs  int   `json:"epochs,omitempty"`  // see Benchmark.Epochs
	Reading *Run  `json:"reading,omitempty"` // absent if the job trains on an imported dataset
	Runs    []Run `json:"runs"`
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

// Recommendation is the smallest size that is nearly as fast as the fastest size.
type Recommendation struct {
	Size
	Stage string `json:"limiting_stage"` // the longest stage on the run's critical path
	Text  string `json:"text"`
}

// describeRun returns the measurement of a job that has succeeded.
func describeRun(j wire.JobView, size Size) Run {
	run := Run{Job: j.ID, Size: size, MS: j.Ended - j.Submitted, limiting: findLimitingStage(j.Stages)}
	_ = json.Unmarshal(j.Result["weights_sha256"], &run.Weights) //nolint:errcheck // the job that reads the data has no weights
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
	r.EqualWeights, r.WeightsNote = compareWeights(r.Runs, isBF16)
	r.Recommendation = recommendSize(r.Runs)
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

// recommendSize chooses among runs that are in the order of ChooseSizes.
func recommendSize(runs []Run) *Recommendation {
	fastest := slices.MinFunc(runs, func(a, b Run) int { return cmp.Compare(a.MS, b.MS) })
	isFastEnough := func(run Run) bool { return 100*(run.MS-fastest.MS) <= minSavingPercent*run.MS }
	k := slices.IndexFunc(runs, isFastEnough)
	chosen := runs[k]

	advice := fmt.Sprintf("Use %s, because no larger size saved more than %d %%", chosen.Size, minSavingPercent)
	if len(runs) == 1 {
		advice = fmt.Sprintf("Only the run on %s was measured", chosen.Size)
	} else if k == len(runs)-1 {
		advice = fmt.Sprintf("Use %s, the largest size that was measured", chosen.Size)
	}
	percent := 100 * chosen.limiting.MS / max(chosen.MS, 1)
	text := fmt.Sprintf("%s; stage %s limits that run, with %d %% of its time.", advice, chosen.limiting.Name, percent)
	if slices.ContainsFunc(runs, func(run Run) bool { return len(run.Disturbances) > 0 }) {
		text += " Repeat the benchmark before you rely on this, because it was disturbed."
	}
	return &Recommendation{Size: chosen.Size, Stage: chosen.limiting.Name, Text: text}
}
