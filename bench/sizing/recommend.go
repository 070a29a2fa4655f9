package sizing

import (
	"cmp"
	"fmt"
	"slices"
)

// A larger size is recommended only if its saving exceeds both of these values, and the spread of the times.
const (
	// minSavingPercent is a part of the smaller size's time. Each size doubles the hardware, so a smaller gain is not worth its cost.
	minSavingPercent = 20
	// minSavingMS keeps short jobs from asking for machines: nobody notices a training job that ends 10 seconds earlier. It also means
	// that a size is rejected only for a run that is long enough for judgeContention.
	minSavingMS = 10_000
)

// Recommendation is the smallest size that the runs have not shown to be too slow.
type Recommendation struct {
	Size
	Stage string `json:"limiting_stage"` // the longest stage on the run's critical path
	Text  string `json:"text"`
}

// recommendSize chooses among runs that are in the order of ChooseSizes. repeat may be nil.
func recommendSize(runs []Run, repeat *Run) *Recommendation {
	runs, spreadMS := mergeRepeat(runs, repeat)
	k := chooseRun(runs, spreadMS)
	chosen := runs[k]
	hasDisturbance := slices.ContainsFunc(runs, isDisturbed)

	var advice string
	switch {
	case len(runs) == 1:
		advice = fmt.Sprintf("Only the run on %s was measured", chosen.Size)
	case k == len(runs)-1:
		advice = fmt.Sprintf("Use %s, the largest size that was measured", chosen.Size)
	case hasDisturbance:
		advice = fmt.Sprintf("Use %s only until an undisturbed benchmark shows whether a larger size helps", chosen.Size)
	case spreadMS > minSavingMS:
		const format = "Use %s, because no larger size saved more than both %d %% and the %d seconds by which two equal runs differed"
		advice = fmt.Sprintf(format, chosen.Size, minSavingPercent, spreadMS/1000)
	default:
		const format = "Use %s, because no larger size saved more than both %d %% and %d seconds"
		advice = fmt.Sprintf(format, chosen.Size, minSavingPercent, minSavingMS/1000)
	}
	percent := 100 * chosen.limiting.MS / max(chosen.MS, 1)
	text := fmt.Sprintf("%s; stage %s limits that run, with %d %% of its time.", advice, chosen.limiting.Name, percent)
	if hasDisturbance {
		text += " Repeat the benchmark when the workers' machines are quiet, because disturbed times are not reliable."
	}
	return &Recommendation{Size: chosen.Size, Stage: chosen.limiting.Name, Text: text}
}

// chooseRun returns the index of the first run that is not clearly slower than the fastest run. A disturbance only adds time, so a
// disturbed run can show that its size is fast, but not that its size is slow.
func chooseRun(runs []Run, spreadMS int64) int {
	fastest := slices.MinFunc(runs, compareTimes)
	return slices.IndexFunc(runs, func(run Run) bool {
		neededMS := max(minSavingPercent*run.MS/100, minSavingMS, spreadMS)
		return isDisturbed(run) || run.MS-fastest.MS <= neededMS
	})
}

// chooseRepeat returns the fastest size that the advice would reject as too slow. If noise has caused the advice, it has slowed that run.
func chooseRepeat(runs []Run) (size Size, isNeeded bool) {
	if len(runs) == 0 {
		return Size{}, false
	}
	rejected := runs[:chooseRun(runs, 0)]
	if len(rejected) == 0 {
		return Size{}, false
	}
	return slices.MinFunc(rejected, compareTimes).Size, true
}

// mergeRepeat returns runs in which the repeated size has its faster run and the disturbances of both runs. spreadMS is the difference
// between the two times.
func mergeRepeat(runs []Run, repeat *Run) (merged []Run, spreadMS int64) {
	if repeat == nil {
		return runs, 0
	}
	k := slices.IndexFunc(runs, func(run Run) bool { return run.Size == repeat.Size })
	both := []Run{runs[k], *repeat}
	slices.SortFunc(both, compareTimes)
	merged = slices.Clone(runs)
	merged[k] = both[0]
	merged[k].Disturbances = slices.Concat(both[0].Disturbances, both[1].Disturbances)
	return merged, both[1].MS - both[0].MS
}

func compareTimes(a, b Run) int { return cmp.Compare(a.MS, b.MS) }

func isDisturbed(run Run) bool { return len(run.Disturbances) > 0 }
