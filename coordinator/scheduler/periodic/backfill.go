package periodic

import (
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/cron"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

// MaxBackfillRuns is the maximum number of runs in a backfill.
const MaxBackfillRuns = 10_000

// backfillPriorityGap is subtracted from a schedule's priority to get the default priority of its backfills.
const backfillPriorityGap = 50

// BackfillPriority returns the default priority of a backfill of a schedule with the given
// priority.
func BackfillPriority(schedule int) int {
	const lowestPriority = -100
	return max(schedule-backfillPriorityGap, lowestPriority)
}

// stepBackfills returns the next step of each open backfill that can make progress.
func stepBackfills(run expand.Run) []scheduler.Decision {
	var all []scheduler.Decision
	for _, b := range run.State.OpenBackfills() {
		if c, ok := stepBackfill(run, b); ok {
			all = append(all, scheduler.Decision{Number: wire.CmdStepBackfill, Body: c})
		}
	}
	return all
}

// stepBackfill returns the command that counts a backfill's finished runs and, if possible, starts its next run. No run
// starts if this release cannot parse the backfill's time zone or cron expression. If the run's job file is invalid,
// the command carries the error. The second result is false if there is nothing to do.
func stepBackfill(run expand.Run, b *wire.Backfill) (wire.StepBackfill, bool) {
	v := run.State
	c := wire.StepBackfill{ID: b.ID}
	running := 0
	for _, id := range b.Active {
		if j, ok := v.Job(nil, id); ok && !j.Status.Final() {
			running++
		}
	}
	hasFinishedRuns := running < len(b.Active)
	canStartRun := b.Next != 0 && running < b.Parallel && FindBlockingJob(v, b) == nil
	if !canStartRun {
		return c, hasFinishedRuns
	}

	zone, err := cron.Zone(b.Zone)
	if err != nil {
		return c, hasFinishedRuns
	}
	times, err := cron.Parse(b.Cron, zone)
	if err != nil {
		return c, hasFinishedRuns
	}
	c.At = b.Next
	// c.Next stays 0 if this run is the last run before the end of the range.
	if following := times.Next(c.At); following < b.To {
		c.Next = following
	}

	run.At = c.At
	run.Backfill = true
	if s, ok := v.Schedule(nil, b.Schedule); ok {
		run.ScheduleMask = s.MaskKey
	}
	c.Job, c.Stages, err = expandJob(backfillJob(b, c.At), run)
	if err != nil {
		c.Error = err.Error()
	}
	return c, true
}

// backfillJob returns the job of a backfill's run for the given scheduled time.
func backfillJob(b *wire.Backfill, at int64) wire.Job {
	return wire.Job{
		ID:       b.ID + "-" + cron.Stamp(at),
		Name:     b.Schedule,
		Kind:     b.Kind,
		Priority: b.Priority,
		Pool:     b.Pool,
		Spec:     b.Spec,
		SpecHash: b.SpecHash,
		At:       at,
		Schedule: b.Schedule,
	}
}

// FindBlockingJob returns a job in the backfill's pool that has a higher priority and waits for room, or nil if there is none.
// While such a job exists, the backfill starts no runs, because they would compete with that job.
func FindBlockingJob(v *state.View, b *wire.Backfill) *wire.Job {
	return placement.FindWaitingJob(v, b.Pool, b.Priority)
}
