package sizing

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/client"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// listConcurrent returns the other jobs that were unfinished while j ran, with their stages. running lists the jobs that were running
// before j, which may be too old for the list of the newest jobs.
func (b Benchmark) listConcurrent(ctx context.Context, j wire.JobView, running []wire.JobView) (others []wire.JobView, err error) {
	newest, err := b.Cluster.ListJobs(ctx, client.JobQuery{OmitReplicas: true})
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{j.ID: true}
	for _, listed := range slices.Concat(newest, running) {
		if seen[listed.ID] || !overlapsJob(j, listed.Submitted, listed.Ended) {
			continue
		}
		seen[listed.ID] = true
		other, err := b.Cluster.JobStages(ctx, listed.ID, "all")
		if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Code == wire.CodeNotFound {
			continue // the job has been deleted
		}
		if err != nil {
			return nil, err
		}
		others = append(others, other)
	}
	return others, nil
}

// overlapsJob reports whether a period overlaps the time of a finished job. end is 0 for a period that has not ended.
func overlapsJob(j wire.JobView, start, end int64) bool {
	return start < j.Ended && (end == 0 || end > j.Submitted)
}

// findDisturbances describes the events that may have changed the times of a finished job.
func findDisturbances(j wire.JobView, size Size, others []wire.JobView) (found []string) {
	for _, other := range others {
		if slices.ContainsFunc(other.Stages, func(s wire.StageView) bool { return workedDuring(j, s) }) {
			found = append(found, "job "+other.ID+" ran at the same time")
		}
	}
	for _, s := range j.Stages {
		if slices.ContainsFunc(s.TaskList, wasInterrupted) {
			found = append(found, "a task of stage "+s.Name+" was interrupted")
		}
	}
	if used := countUsed(j, size.GPU); used < size.Workers {
		found = append(found, fmt.Sprintf("the job got only %d of %s", used, size))
	}
	return found
}

// workedDuring reports whether a stage of another job has used a core while j ran.
func workedDuring(j wire.JobView, s wire.StageView) bool {
	return s.Resources.Cores > 0 && slices.ContainsFunc(s.Ran, func(span [2]int64) bool { return overlapsJob(j, span[0], span[1]) })
}

// wasInterrupted reports whether a task of a finished stage has had to leave a worker.
func wasInterrupted(task wire.Task) bool {
	return task.Attempt > 1 || (task.Attempt == 1 && task.Node == "")
}

// countUsed returns the number of workers or GPUs that a job has used. A short training run alone may use fewer workers, because
// the stages beside it occupy some.
func countUsed(j wire.JobView, countsGPUs bool) int {
	members := 0
	workers := map[string]bool{}
	for _, s := range j.Stages {
		for _, task := range s.TaskList {
			if s.Kind == stagekind.Train && task.Attempt > 0 {
				members++
			}
		}
		for _, id := range s.Workers {
			workers[id] = true
		}
	}
	if countsGPUs {
		return members
	}
	return max(members, len(workers))
}
