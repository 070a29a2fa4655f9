package state

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// keptDepartures is the number of workers that a history keeps after they have left. It bounds the record of a long training
// run on spot instances. The workers of the newest round are always kept.
const keptDepartures = 64

// hasWorkerHistory reports whether a stage trains a job's model. Trials and folds have no history.
func hasWorkerHistory(s *wire.Stage) bool { return s.Kind == stagekind.Train && s.Of == "" }

// recordMembers updates the worker history of a stage with its new round.
func (t *tx) recordMembers(s *wire.Stage, round *wire.Round) {
	if !hasWorkerHistory(s) || t.level() < featurelevel.WorkerHistories {
		return
	}
	record := t.copyEpochs(s.Job, s.Name)
	var h wire.WorkerHistory
	if record.History != nil {
		h = *record.History
	} else if s.Round == 0 && s.Checkpoint == nil { // otherwise the first steps may predate the history
		h.Round = round.Number
	}

	h.Workers = slices.Clone(h.Workers)
	for k, worker := range h.Workers {
		if worker.Left == "" && round.Rank(worker.Task) < 0 {
			recalled := t.recallReason(worker.Task)
			if recalled == "" && len(round.Members) == 0 {
				recalled = "released, because too few workers remain"
			}
			h.Workers[k] = afterLeaving(worker, departureForCause(wire.CauseNode, recalled), recalled, t.index)
		}
	}
	h = withoutOldDepartures(h)
	byNode := func(a, b wire.Member) int { return cmp.Compare(a.Node, b.Node) }
	for _, m := range slices.SortedStableFunc(slices.Values(round.Members), byNode) {
		if findTrainingWorker(h.Workers, m.Task) < 0 {
			equalShare := 1000 / len(round.Members)
			h.Workers = append(h.Workers, wire.TrainingWorker{Node: m.Node, Task: m.Task, JoinIndex: round.Number, Share: equalShare})
		}
	}
	t.putHistory(record, h)
}

// recordDeparture ends the entry of a task whose assignment ends. It does nothing if the task has no open entry.
func (t *tx) recordDeparture(task *wire.Task, how wire.Departure) {
	record := firstRecord[wire.StageEpochs](t.Txn, tableEpochs, "id", task.Job, task.Stage)
	if record == nil || record.History == nil {
		return
	}
	h := *record.History
	k := findTrainingWorker(h.Workers, task.ID)
	if k < 0 {
		return
	}
	h.Workers = slices.Clone(h.Workers)
	h.Workers[k] = afterLeaving(h.Workers[k], how, task.Recalled, t.index)
	t.putHistory(*record, h)
}

// recallReason returns why a task must leave its stage, or "" if it has not been recalled.
func (t *tx) recallReason(id string) string {
	if task := t.task(id); task != nil {
		return task.Recalled
	}
	return ""
}

func (t *tx) putHistory(record wire.StageEpochs, h wire.WorkerHistory) {
	record.History = &h
	record.ModifyIndex = t.index
	t.put(tableEpochs, &record)
}

// findTrainingWorker returns the index of a task's open entry, or -1.
func findTrainingWorker(workers []wire.TrainingWorker, task string) int {
	return slices.IndexFunc(workers, func(w wire.TrainingWorker) bool { return w.Task == task && w.Left == "" })
}

// afterLeaving returns the entry of a worker that has left at the given Raft index. recalled is its task's wire.Task.Recalled.
func afterLeaving(worker wire.TrainingWorker, how wire.Departure, recalled string, index uint64) wire.TrainingWorker {
	worker.Left = how
	worker.LeaveIndex = index
	if how == wire.WorkerReleased {
		worker.Reason = recalled
	}
	return worker
}

// departureForCause says how a task leaves a training run that continues without it.
func departureForCause(cause wire.Cause, recalled string) wire.Departure {
	switch {
	case cause == wire.CauseTask:
		return wire.WorkerFailed
	case cause == wire.CauseDrain || recalled != "":
		return wire.WorkerReleased
	default:
		return wire.WorkerLost
	}
}

// departureForStatus says how a running task leaves if it gets the given status.
func departureForStatus(status wire.Status) wire.Departure {
	switch status {
	case wire.Done:
		return wire.WorkerFinished
	case wire.Failed:
		return wire.WorkerFailed
	default:
		return wire.WorkerStopped
	}
}

// withoutOldDepartures drops the entries of the workers that left first, until keptDepartures remain. It modifies h.Workers.
func withoutOldDepartures(h wire.WorkerHistory) wire.WorkerHistory {
	var indexes []uint64
	for _, worker := range h.Workers {
		if worker.Left != "" {
			indexes = append(indexes, worker.LeaveIndex)
		}
	}
	if len(indexes) <= keptDepartures {
		return h
	}
	slices.Sort(indexes)
	oldestKept := indexes[len(indexes)-keptDepartures] // workers that left together are kept together
	before := len(h.Workers)
	h.Workers = slices.DeleteFunc(h.Workers, func(w wire.TrainingWorker) bool { return w.Left != "" && w.LeaveIndex < oldestKept })
	h.Omitted += before - len(h.Workers)
	return h
}

// withSteps returns a history in which the reported steps are credited to the members of their round. A step that a round has
// reported before is not credited again.
//
// A round that breaks cannot report its end, but the next round starts where it ended. If the next round starts earlier, it has
// resumed from a checkpoint, and the repeated steps count for both rounds.
func withSteps(h wire.WorkerHistory, r wire.RoundSteps) wire.WorkerHistory {
	h.Recovery = r.Recovery.AtLeast(h.Recovery)
	h.Recovery.Round = 0 // these two fields describe only the sender
	h.Recovery.Share = 0
	if r.Round < h.Round {
		return h
	}

	h.Workers = slices.Clone(h.Workers)
	if r.Round > h.Round {
		creditSteps(&h, r.FirstStep-1)
		h.Rewound += h.Step - (r.FirstStep - 1)
		h.Round = r.Round
		h.Step = r.FirstStep - 1
	}
	for k, worker := range h.Workers {
		if share, ok := r.Shares[worker.Task]; ok && wasInRound(worker, r.Round) {
			h.Workers[k].Share = share
		}
	}
	creditSteps(&h, r.LastStep)
	if r.Pace != nil && len(r.Pace.Shares) > 1 {
		h.Pace = r.Pace
	}
	return h
}

// creditSteps credits the steps after h.Step, up to and including last, to the members of the round h.Round.
func creditSteps(h *wire.WorkerHistory, last int64) {
	if last <= h.Step {
		return
	}
	for k := range h.Workers {
		worker := &h.Workers[k]
		if !wasInRound(*worker, h.Round) {
			continue
		}
		if worker.FirstStep == 0 {
			worker.FirstStep = h.Step + 1
		}
		worker.LastStep = last
		work := (last - h.Step) * int64(worker.Share)
		worker.Work += work
		h.Work += work
	}
	h.Step = last
}

// wasInRound reports whether an entry covers a round. A round's number is the Raft index at which it was formed.
func wasInRound(worker wire.TrainingWorker, round uint64) bool {
	return worker.JoinIndex <= round && (worker.Left == "" || round < worker.LeaveIndex)
}

// WorkerHistory returns a stage's worker history, which is empty if the stage has none.
func (v *View) WorkerHistory(w *Watch, s *wire.Stage) wire.WorkerHistory {
	if !hasWorkerHistory(s) {
		return wire.WorkerHistory{}
	}
	record, ok := getRecord[wire.StageEpochs](v, w, tableEpochs, s.Job, s.Name)
	if !ok || record.History == nil {
		return wire.WorkerHistory{}
	}
	return *record.History
}

// LastWorkers returns the latest worker of each task that runs for a stage, or that has left it since its last reported step.
func (v *View) LastWorkers(s *wire.Stage) []string {
	byTask := map[string]string{}
	h := v.WorkerHistory(nil, s)
	for _, worker := range h.Workers {
		if worker.LeaveIndex > h.Round {
			byTask[worker.Task] = worker.Node
		}
	}
	for task := range v.RunningTasks(s.Job, s.Name) {
		byTask[task.ID] = task.Node
	}
	return slices.Sorted(maps.Values(byTask))
}
