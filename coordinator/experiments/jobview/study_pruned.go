package jobview

import (
	"encoding/json"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/cluster/tuning"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
	"cohort/dkt/tune"
)

// markPrunedTrials describes the trials that have finished a rung other than the last. Such a trial has either been pruned, or
// has not ended. A trial that has ended therefore never starts again.
func markPrunedTrials(trials []wire.TrialView, study *wire.Stage, settings wire.TuneSettings, rungs []*wire.Stage) {
	var pruned []int
	if study.Status != wire.Done {
		pruned = findPrunedTrials(settings, rungs)
	}
	for k := range trials {
		trial := &trials[k]
		if trial.Status != wire.Done || trial.Rung >= len(settings.Tune.Rungs) {
			continue
		}
		switch {
		case study.Status == wire.Done || slices.Contains(pruned, trial.Number):
			trial.Pruned = true
		case study.Status.Final():
			trial.Status = wire.Stopped
		default:
			trial.Status = wire.Pending
			trial.Reason = phrase.WaitsFor + "other trials"
		}
	}
}

// findPrunedTrials returns the numbers of the trials that a study has pruned so far.
func findPrunedTrials(settings wire.TuneSettings, rungs []*wire.Stage) []int {
	search := tuning.Study(settings)
	if len(search.Rungs) == 0 || search.Check() != nil {
		return nil
	}
	var results []tune.Result
	for _, rung := range rungs {
		r, hasEnded := tuning.RungResult(rung)
		if hasEnded && rung.Status != wire.Stopped { // a retry resumes a stopped rung
			results = append(results, r)
		}
	}
	return search.Pruned(results)
}

// countTrials counts the trials of a study by status.
func countTrials(v *state.View, w *state.Watch, study *wire.Stage) map[wire.Status]int {
	var settings wire.TuneSettings
	_ = json.Unmarshal(study.Settings, &settings) // without settings, each trial has the status of its last stage
	counts := map[wire.Status]int{}
	for _, trial := range trialsOf(v, w, study, settings, false) {
		counts[trial.Status]++
	}
	return counts
}
