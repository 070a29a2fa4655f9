package state

import (
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func (t *tx) schedule(name string) *wire.Schedule {
	return firstRecord[wire.Schedule](t.Txn, tableSchedules, "id", name)
}

// setSchedule stores a copy of a schedule after calling change on it. The copy shares its slices with the old record,
// so change must replace them rather than modify them.
func (t *tx) setSchedule(s wire.Schedule, change func(*wire.Schedule)) {
	change(&s)
	s.ModifyIndex = t.index
	t.put(tableSchedules, &s)
}

// checkSchedule returns a schedule. It returns an error if the schedule does not exist, or if check is neither 0 nor
// the schedule's ModifyIndex.
func (t *tx) checkSchedule(name string, checkIndex uint64) (*wire.Schedule, *wire.Error) {
	s := t.schedule(name)
	if s == nil {
		return nil, refuseWith(wire.CodeNotFound, "no schedule %s", name)
	}
	if checkIndex != 0 && checkIndex != s.ModifyIndex {
		return nil, refuseStaleIndex("schedule "+name, s.ModifyIndex, checkIndex)
	}
	return s, nil
}

// putSchedule creates a schedule, or updates the job file and timing of an existing schedule. An update keeps the
// schedule's history and queued runs.
func (t *tx) putSchedule(c wire.PutSchedule) (string, *wire.Error) {
	s := c.Schedule
	if s.Name == "" || s.When.Cron == "" {
		return "", refuseWith(wire.CodeInvalid, "a schedule needs a name and a cron line")
	}
	if err := t.view().CheckJobName(s.Name, s.Kind); err != nil {
		return "", err
	}
	s.Paused = false
	s.Last = 0
	s.Run = ""
	s.Waiting = nil
	s.Runs = nil
	s.Made = 0
	s.CreateIndex = t.index
	s.ModifyIndex = t.index

	old, err := t.checkSchedule(s.Name, c.CheckIndex)
	isCreation := err != nil && err.Code == wire.CodeNotFound && c.CheckIndex == 0
	if err != nil && !isCreation {
		return "", err
	}
	if old != nil {
		s.CreateIndex = old.CreateIndex
		s.Paused = old.Paused
		s.Last = old.Last
		s.Run = old.Run
		s.Waiting = old.Waiting
		s.Runs = old.Runs
		s.Made = old.Made
		hasSameTiming := old.When.Cron == s.When.Cron && old.When.Zone == s.When.Zone
		if old.Paused || hasSameTiming {
			s.Next = old.Next // do not lose a run that is already due
		}
	}
	t.put(tableSchedules, &s)
	return s.Name, t.applyDeploySettings(c.Deploy)
}

// pauseSchedule pauses or resumes a schedule.
func (t *tx) pauseSchedule(c wire.SetSchedule) (string, *wire.Error) {
	s, err := t.checkSchedule(c.Name, c.CheckIndex)
	if err != nil {
		return "", err
	}
	if c.Paused && s.Paused {
		return "", refuseWith(wire.CodeConflict, "schedule %s is paused already", s.Name)
	}
	if !c.Paused && !s.Paused {
		return "", refuseWith(wire.CodeConflict, "schedule %s is not paused", s.Name)
	}
	t.setSchedule(*s, func(s *wire.Schedule) {
		s.Paused = c.Paused
		s.Next = c.Next
	})
	return s.Name, nil
}

// deleteSchedule deletes a schedule and its backfills. Their jobs keep running.
func (t *tx) deleteSchedule(c wire.DeleteSchedule) (string, *wire.Error) {
	s, err := t.checkSchedule(c.Name, c.CheckIndex)
	if err != nil {
		return "", err
	}
	for _, b := range listRecords[wire.Backfill](nil, t.Txn, tableBackfills, "schedule", s.Name) {
		t.remove(tableBackfills, b)
	}
	t.remove(tableSchedules, s)
	return s.Name, nil
}

// fireSchedule records the leader's decisions about the scheduled runs that are due, and moves the schedule's next run
// time from c.At to c.Next. It rejects the command unless c.At is the stored next run time, so no run is lost or
// counted twice.
//
// The next run time normally advances. It may move back only in a command without runs, after the clock was set back.
func (t *tx) fireSchedule(c wire.FireSchedule) (string, *wire.Error) {
	s, err := t.checkSchedule(c.Schedule, 0)
	if err != nil {
		return "", err
	}
	if s.Paused || c.At == 0 || s.Next != c.At {
		return "", refuseWith(wire.CodeConflict, "schedule %s is paused, or its next run is not at time %d", s.Name, c.At)
	}

	// After the clock was set back, the leader moves the next run to an earlier time without deciding on any run.
	isRewind := len(c.Firings) == 0 && 0 < c.Next && c.Next < c.At
	if isRewind && t.level() >= featurelevel.ClockRecovery {
		t.setSchedule(*s, func(s *wire.Schedule) {
			s.Next = c.Next
			s.Last = min(s.Last, t.now)
		})
		return s.Name, nil
	}

	advances := c.Next == 0 || c.Next > c.At // 0 means that there is no further run
	if len(c.Firings) == 0 || !advances {
		return "", refuseWith(wire.CodeInvalid, "schedule %s: an update needs at least one run and must advance the next run time (got %d runs, and times %d to %d)", s.Name, len(c.Firings), c.At, c.Next)
	}
	t.setSchedule(*s, func(s *wire.Schedule) {
		s.Next = c.Next
		for _, run := range c.Firings {
			s.Last = max(s.Last, run.At)
			t.recordScheduledRun(s, run)
		}
	})
	return s.Name, nil
}

// recordScheduledRun adds a scheduled run to the queue if it is waiting, and otherwise to the history. It first removes any
// queued entry for the same run.
func (t *tx) recordScheduledRun(s *wire.Schedule, run wire.Firing) {
	run.Settled = t.now
	isSameRun := func(queued wire.Firing) bool { return queued.At == run.At && queued.By == run.By }
	s.Waiting = slices.DeleteFunc(slices.Clone(s.Waiting), isSameRun)
	if run.State == wire.FiringWaiting {
		s.Waiting = append(s.Waiting, run)
		return
	}
	s.Runs = append(slices.Clone(s.Runs), run)
	s.Runs = lastElements(s.Runs, wire.KeepFirings)
}

// runningJob returns the schedule's latest job if it is unfinished, or nil.
func (t *tx) runningJob(s *wire.Schedule) *wire.Job {
	j := t.job(s.Run)
	if j == nil || j.Status.Final() {
		return nil
	}
	return j
}

// startRun starts the job for the first queued run. If another run is still active, the command must name it in c.Stop,
// and startRun stops it.
func (t *tx) startRun(c wire.StartRun) (string, *wire.Error) {
	s, err := t.checkSchedule(c.Schedule, 0)
	if err != nil {
		return "", err
	}
	if len(s.Waiting) == 0 || s.Waiting[0].At != c.At || s.Waiting[0].By != c.By {
		return "", refuseWith(wire.CodeConflict, "schedule %s: the run for time %d is not first in the queue", s.Name, c.At)
	}
	run := s.Waiting[0]
	if s.Paused && run.By != wire.ByTrigger {
		return "", refuseWith(wire.CodeConflict, "schedule %s is paused", s.Name)
	}

	if active := t.runningJob(s); active != nil {
		if active.ID != c.Stop {
			return "", refuseWith(wire.CodeConflict, "schedule %s: %s goes on", s.Name, active.ID)
		}
		t.stopOverlappingRun(active, c.Job.ID)
	}
	jobID := t.beginRun(s, run, c.Error, wire.SubmitJob{Job: c.Job, Stages: c.Stages})
	return jobID, nil
}

// stopOverlappingRun stops a schedule's active job, so that the job with the ID nextJob can start.
func (t *tx) stopOverlappingRun(active *wire.Job, nextJob string) {
	t.stopRun(active, wire.ReasonOverlap+nextJob+" begins (overlap: stop)")
}

// beginRun submits a scheduled run's job, and records the run as started. It records the run as skipped if the job
// cannot be submitted, or if problem already gives a reason not to submit it. It returns the job's ID, or "" if the run
// was skipped.
func (t *tx) beginRun(s *wire.Schedule, run wire.Firing, problem string, c wire.SubmitJob) string {
	if problem == "" {
		problem = t.submitRun(ownerOfRun(s, run), c)
	}
	run.State = wire.FiringStarted
	run.Reason = ""
	run.Job = c.Job.ID
	if problem != "" {
		run.State = wire.FiringSkipped
		run.Reason = problem
		run.Job = ""
	}
	t.setSchedule(*s, func(s *wire.Schedule) {
		t.recordScheduledRun(s, run)
		if run.Job != "" {
			s.Run = run.Job
		}
	})
	return run.Job
}

// submitRun submits the job of a scheduled run or a backfill run. It returns the reason if no job was stored, and
// otherwise "". If one of the job's stages is rejected, the job is stored as failed, so the result is still "".
func (t *tx) submitRun(owner string, c wire.SubmitJob) (problem string) {
	if t.job(c.Job.ID) != nil {
		return "job " + c.Job.ID + " exists already"
	}
	_, err := t.submitJobAs(owner, c)
	if err == nil {
		return ""
	}
	if j := t.job(c.Job.ID); j != nil {
		t.endJob(j, wire.Failed, err.Message)
		return ""
	}
	return err.Message
}

// triggerSchedule starts a manually triggered run, and returns its job's ID. If another run is active or about to
// start, the overlap policy decides. "queue" queues the run if the queue is empty. "stop" stops the active run and
// starts the new run. In all other cases the command is rejected.
func (t *tx) triggerSchedule(c wire.TriggerSchedule) (string, *wire.Error) {
	s, err := t.checkSchedule(c.Schedule, 0)
	if err != nil {
		return "", err
	}
	if t.job(c.Job.ID) != nil {
		return "", refuseWith(wire.CodeConflict, "schedule %s: job %s exists already", s.Name, c.Job.ID)
	}

	run := wire.Firing{At: c.At, By: wire.ByTrigger, State: wire.FiringWaiting, Owner: t.ownerToStore(t.actor)}
	active := t.runningJob(s)
	queuedRunWillStart := !s.Paused && len(s.Waiting) > 0
	if active != nil || queuedRunWillStart {
		switch {
		case s.When.Overlap == jobfile.OverlapQueue && len(s.Waiting) == 0:
			t.setSchedule(*s, func(s *wire.Schedule) { t.recordScheduledRun(s, run) })
			return c.Job.ID, nil
		case active == nil:
			return "", refuseWith(wire.CodeConflict, "schedule %s: a run is about to start", s.Name)
		case s.When.Overlap != jobfile.OverlapStop:
			return "", refuseWith(wire.CodeConflict, "schedule %s: %s goes on (overlap: %s)", s.Name, active.ID, s.When.Overlap)
		}
		t.stopOverlappingRun(active, c.Job.ID)
	}

	jobID := t.beginRun(s, run, "", wire.SubmitJob{Job: c.Job, Stages: c.Stages})
	if jobID == "" {
		return "", refuseWith(wire.CodeConflict, "schedule %s: job %s could not be started", s.Name, c.Job.ID)
	}
	return jobID, nil
}

// warnJob sets the warning of an unfinished job.
func (t *tx) warnJob(c wire.WarnJob) (string, *wire.Error) {
	j := t.job(c.Job)
	switch {
	case j == nil:
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	case j.Status.Final() || j.Warning == c.Warning:
		return "", refuseWith(wire.CodeConflict, "job %s has finished or already has this warning (status %s, warning %q)", j.ID, j.Status, j.Warning)
	}
	t.setJob(*j, func(j *wire.Job) { j.Warning = c.Warning })
	return j.ID, nil
}
