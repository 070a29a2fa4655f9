package state

import (
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func (t *tx) backfill(id string) *wire.Backfill {
	return firstRecord[wire.Backfill](t.Txn, tableBackfills, "id", id)
}

// setBackfill stores a changed copy of a backfill.
func (t *tx) setBackfill(b wire.Backfill, change func(*wire.Backfill)) {
	change(&b)
	b.ModifyIndex = t.index
	t.put(tableBackfills, &b)
}

// putBackfill stores a new backfill of a schedule and gives it an ID. It resets the fields that track progress,
// whatever the command contains.
func (t *tx) putBackfill(c wire.PutBackfill) (string, *wire.Error) {
	b := c.Backfill
	s, err := t.checkSchedule(b.Schedule, 0)
	if err != nil {
		return "", err
	}
	if b.Total < 1 || b.Next == 0 || b.Parallel < 1 {
		return "", refuseWith(wire.CodeInvalid, "a backfill needs a firing and at least one run at a time")
	}
	// s.Made counts the backfills that the schedule has had.
	b.ID = fmt.Sprintf("%s-b%d", s.Name, s.Made+1)
	b.Owner = t.ownerToStore(t.actor)
	b.Active = nil
	b.Started = 0
	b.Done = 0
	b.Failed = 0
	b.Stopped = 0
	b.Status = wire.Running
	b.Reason = ""
	b.Created = t.now
	b.Ended = 0
	b.CreateIndex = t.index
	b.ModifyIndex = t.index
	t.put(tableBackfills, &b)
	t.setSchedule(*s, func(s *wire.Schedule) { s.Made++ })
	return b.ID, nil
}

// stopBackfill stops a backfill and its runs.
func (t *tx) stopBackfill(c wire.StopBackfill) (string, *wire.Error) {
	b := t.backfill(c.ID)
	switch {
	case b == nil:
		return "", refuseWith(wire.CodeNotFound, "no backfill %s", c.ID)
	case b.Status.Final():
		return "", refuseWith(wire.CodeConflict, "backfill %s is %s already", b.ID, b.Status)
	case c.CheckIndex != 0 && c.CheckIndex != b.ModifyIndex:
		return "", refuseStaleIndex("backfill "+b.ID, b.ModifyIndex, c.CheckIndex)
	}
	reason := c.Reason
	if reason == "" {
		reason = "stopped by hand"
	}
	for _, id := range b.Active {
		if j := t.job(id); j != nil && !j.Status.Final() {
			t.endJob(j, wire.Stopped, "backfill "+b.ID+" was stopped: "+reason)
		}
	}
	t.setBackfill(*b, func(b *wire.Backfill) {
		t.countEndedRuns(b)
		b.Status = wire.Stopped
		b.Reason = reason
		b.Ended = t.now
	})
	return b.ID, nil
}

// countEndedRuns removes the finished runs from Active, and counts them in Done, Stopped or Failed. It allocates a new
// Active slice, so that the stored record is not modified. A run whose job no longer exists counts as failed.
func (t *tx) countEndedRuns(b *wire.Backfill) {
	active := slices.Clone(b.Active)[:0] // an empty copy, which is nil only if b.Active is nil
	for _, id := range b.Active {
		j := t.job(id)
		switch {
		case j != nil && !j.Status.Final():
			active = append(active, id)
		case j != nil && j.Status == wire.Done:
			b.Done++
		case j != nil && countsAsStopped(j, t.level()):
			b.Stopped++
		default:
			// Do not copy the job's failure reason. It may quote student data, and an erasure redacts it only in the
			// job.
			b.Failed++
			if b.Reason == "" && t.level() >= featurelevel.BackfillCauses {
				b.Reason = "see cohort job status " + id
			}
		}
	}
	b.Active = active
}

// countsAsStopped reports whether a backfill counts a run in Stopped.
func countsAsStopped(run *wire.Job, level int) bool {
	return run.Status == wire.Stopped && level >= featurelevel.StoppedBackfillRuns
}

// stepBackfill counts the finished runs, and starts the run for time c.At. It starts no run if c.At is 0 or the
// backfill is halted. It ends the backfill if nothing is left to do.
//
// It rejects the command if the run is not the next run, if the limit of parallel runs is reached, or if the command
// would change nothing.
func (t *tx) stepBackfill(c wire.StepBackfill) (string, *wire.Error) {
	old := t.backfill(c.ID)
	if old == nil {
		return "", refuseWith(wire.CodeNotFound, "no backfill %s", c.ID)
	}
	if old.Status.Final() {
		return "", refuseWith(wire.CodeConflict, "backfill %s is %s", old.ID, old.Status)
	}
	b := *old
	t.countEndedRuns(&b)
	startsRun := c.At != 0 && !Halted(&b)
	hasEndedRuns := len(b.Active) != len(old.Active)
	if startsRun {
		if b.Next != c.At || len(b.Active) >= b.Parallel {
			return "", refuseWith(wire.CodeConflict, "backfill %s cannot start the run for time %d: it is not the next run, or too many runs are active", b.ID, c.At)
		}
		t.advanceBackfill(&b, c)
	} else if !hasEndedRuns {
		return "", refuseWith(wire.CodeConflict, "backfill %s has nothing to update: no run has ended", b.ID)
	}
	t.concludeBackfill(&b)
	t.setBackfill(b, noChange)
	return b.ID, nil
}

// advanceBackfill starts the next run, or counts it as failed if its job can't be submitted.
func (t *tx) advanceBackfill(b *wire.Backfill, c wire.StepBackfill) {
	b.Started++
	b.Next = c.Next
	problem := c.Error
	if problem == "" {
		problem = t.submitRun(b.Owner, wire.SubmitJob{Job: c.Job, Stages: c.Stages})
	}
	if problem != "" {
		b.Failed++
		b.Reason = problem
		return
	}
	b.Active = append(b.Active, c.Job.ID) // safe, because countEndedRuns copied the slice
}

// Halted reports whether a failed run prevents a backfill from starting more runs.
func Halted(b *wire.Backfill) bool { return b.StopOnFailure && b.Failed > 0 }

// concludeBackfill sets the final status of a backfill that is halted, or that has no active runs and no runs left to
// start. Otherwise it does nothing. While the backfill is running, b.Reason holds the cause of a run's failure, which
// becomes part of the final reason.
func (t *tx) concludeBackfill(b *wire.Backfill) {
	hasWorkLeft := b.Next != 0 || len(b.Active) > 0
	if hasWorkLeft && !Halted(b) {
		return
	}

	cause := ""
	if b.Reason != "" && t.level() >= featurelevel.BackfillCauses {
		cause = ": " + b.Reason
	}
	switch {
	case Halted(b):
		b.Status = wire.Failed
		b.Reason = "a run failed, and stop_on_failure is set" + cause
	case b.Failed > 0:
		b.Status = wire.Failed
		b.Reason = fmt.Sprintf("%d of %d runs failed%s", b.Failed, b.Total, cause)
	case b.Stopped > 0:
		b.Status = wire.Stopped
		b.Reason = fmt.Sprintf("%d of %d runs were stopped", b.Stopped, b.Total)
	default:
		b.Status = wire.Done
		b.Reason = ""
	}
	b.Ended = t.now
}
