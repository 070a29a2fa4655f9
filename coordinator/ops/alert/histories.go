package alert

import (
	"fmt"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// minWaitingRuns is the number of regular runs after which waiting data is a problem. A single run may be waiting for its canary.
const minWaitingRuns = 2

// findStaleHistories adds the deployed models whose newer data keeps waiting, unless a known problem says why.
func findStaleHistories(in Input, known map[string][]problem, add func(string, problem)) {
	for _, d := range in.View.Deployments(nil) {
		if len(d.Routes) == 0 || hasProblem(known[jobfile.WhenMaskKey], "model", d.Model) {
			continue
		}
		waiting := in.View.WaitingData(d.Model)
		if len(waiting.Runs) < minWaitingRuns || hasOutlivedSchedule(in.View, waiting.Runs[0]) {
			continue
		}
		if explainsMissingData(in.View, known, waiting.Runs[0]) {
			continue
		}
		add(jobfile.WhenHistoriesStale, problem{
			key: d.Model, labels: map[string]string{"model": d.Model},
			text: fmt.Sprintf("new answers do not reach the students' histories of model %s: %s", d.Model, shortenLine(waiting.Reason)),
			todo: fmt.Sprintf(`Check the feeding pipeline with "cohort model show %s". See "cohort docs students"`, d.Model),
		})
	}
}

// explainsMissingData reports whether a known problem says why a run has no validated data. A later failure, such as a gate of
// the model, does not hold data back.
func explainsMissingData(v View, known map[string][]problem, run *wire.Job) bool {
	if hasPassedValidation(v, run) {
		return false
	}
	failures := slices.Concat(known[jobfile.WhenJobFailed], known[jobfile.WhenDataGate], known[jobfile.WhenDrift])
	return hasProblem(failures, "run", run.ID) || hasProblem(known[jobfile.WhenSkipped], "schedule", run.Name)
}

func hasProblem(problems []problem, label, value string) bool {
	return slices.ContainsFunc(problems, func(p problem) bool { return p.labels[label] == value })
}
