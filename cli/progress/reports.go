package progress

import (
	"fmt"

	"cohort/cli/humanize"
	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// fractionDone returns a stage's progress from 0 to 1, averaged over its tasks' reports.
func fractionDone(reports []wire.Progress) float64 {
	var sum float64
	for _, r := range reports {
		if r.Total > 0 {
			sum += min(1, float64(r.Done)/float64(r.Total))
		}
	}
	return sum / float64(max(1, len(reports)))
}

// furthestReport returns the report with the most progress, and its number of finished epochs. The report's loss and
// AUC belong to the last finished epoch. An epoch counts as finished only after its validation.
func furthestReport(reports []wire.Progress) (r wire.Progress, epochs int) {
	for _, q := range reports {
		if q.Done >= r.Done {
			r = q
		}
	}
	if r.Total <= 0 {
		return r, 0
	}
	epochs = int(r.Done * int64(r.Epochs) / r.Total)
	switch r.Message {
	case phrase.Validating:
		epochs--
	case phrase.SavingWeights:
		epochs = r.Epoch // early stopping may have ended the run before r.Epochs
	}
	return r, epochs
}

// reportsOf returns the progress reports of one stage's tasks.
func reportsOf(j wire.JobView, stage string) []wire.Progress {
	var of []wire.Progress
	for _, r := range j.Progress {
		if taskOfStage(r.Task, j.ID+"/"+stage) {
			of = append(of, r)
		}
	}
	return of
}

// taskOfStage reports whether task "JOB/STAGE/INDEX" belongs to "JOB/STAGE".
func taskOfStage(task, stage string) bool {
	return len(task) > len(stage) && task[:len(stage)] == stage && task[len(stage)] == '/'
}

// trainingMetrics formats a task's loss, AUC and throughput, omitting those that are unknown.
func trainingMetrics(r wire.Progress) []string {
	var f []string
	if r.Loss != 0 {
		f = append(f, fmt.Sprintf("loss %.4f", r.Loss))
	}
	if r.ValidAUC != 0 {
		f = append(f, fmt.Sprintf("valid AUC %.4f", r.ValidAUC))
	}
	if r.Rate > 0 {
		f = append(f, humanize.GroupDigits(int64(r.Rate))+" answers/s")
	}
	return f
}
