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
func (t *tx) checkSchedule(name string, check uint64) (*wire.Schedule, *wire.Error) {
	s := t.schedule(name)
	if s == nil {
		return nil, refuseWith(wire.CodeNotFound, "no schedule %s", name)
	}
	if check != 0 && check != s.ModifyIndex {
		return nil, refuseWith(wire.CodeConflict, "schedule %s has changed: its index is %d, not %d", name, s.ModifyIndex, check)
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
	s.Paused = false
	s.Last = 0
	s.Run = ""
	s.Waiting = nil
	s.Runs = nil
	s.Made = 0
	s.CreateIndex = t.index
	s.ModifyIndex = t.index
	old, err := t.checkSchedule(s.Name, c.CheckIndex)
	if err != nil && (err.Code != wire.CodeNotFound || c.CheckIndex != 0) {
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
		if old.Paused || (old.When.Cron == s.When.Cron && old.When.Zone == s.When.Zone) {
			s.Next = old.Next // do not lose a run that is already due
		}
	}
	t.put(tableSchedules, &s)
	return s.Name, nil
}

// pauseSchedule pauses or resumes a schedule.
func (t *tx) pauseSchedule(c wire.SetSchedule) (string, *wire.Error) {
	s, err := t.checkSchedule(c.Name, c.CheckIndex)
	if err != nil {
		return "", err
	}
	if s.Paused == c.Paused {
		return "", refuseWith(wire.CodeConflict, "schedule %s is %s", s.Name, map[bool]string{true: "paused already", false: "not paused"}[c.Paused])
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
		must(0, t.Delete(tableBackfills, b))
	}
	must(0, t.Delete(tableSchedules, s))
	return s.Name, nil
}

// fireSchedule records the leader's decisions about the scheduled runs that are due. It rejects the command unless
// those runs begin at the schedule's Next time, so no run is lost or counted twice.
func (t *tx) fireSchedule(c wire.FireSchedule) (string, *wire.Error) {
	s, err := t.checkSchedule(c.Schedule, 0)
	switch {
	case err != nil:
		return "", err
	case s.Paused || c.At == 0 || s.Next != c.At:
		return "", refuseWith(wire.CodeConflict, "schedule %s has no firing for %d to settle", s.Name, c.At)
	case len(c.Firings) == 0 && 0 < c.Next && c.Next < c.At && t.level() >= featurelevel.ClockRecovery:
		t.setSchedule(*s, func(s *wire.Schedule) {
			s.Next = c.Next
			s.Last = min(s.Last, t.now)
		})
		return s.Name, nil
	case len(c.Firings) == 0 || (c.Next != 0 && c.Next <= c.At):
		return "", refuseWith(wire.CodeInvalid, "schedule %s: %d firings from %d to %d", s.Name, len(c.Firings), c.At, c.Next)
	}
	t.setSchedule(*s, func(s *wire.Schedule) {
		s.Next = c.Next
		for _, f := range c.Firings {
			s.Last = max(s.Last, f.At)
			t.recordScheduledRun(s, f)
		}
	})
	return s.Name, nil
}

// recordScheduledRun adds a scheduled run to the queue if it is waiting, and otherwise to the history. It first removes any
// queued entry for the same run.
func (t *tx) recordScheduledRun(s *wire.Schedule, f wire.Firing) {
	f.Settled = t.now
	s.Waiting = slices.DeleteFunc(slices.Clone(s.Waiting), func(w wire.Firing) bool { return w.At == f.At && w.By == f.By })
	if f.State == wire.FiringWaiting {
		s.Waiting = append(s.Waiting, f)
		return
	}
	s.Runs = append(slices.Clone(s.Runs), f)
	s.Runs = s.Runs[max(0, len(s.Runs)-wire.KeepFirings):]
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
		return "", refuseWith(wire.CodeConflict, "schedule %s: the run for %d is not the next that waits", s.Name, c.At)
	}
	f := s.Waiting[0]
	before := t.runningJob(s)
	switch {
	case s.Paused && f.By != wire.ByTrigger:
		return "", refuseWith(wire.CodeConflict, "schedule %s is paused", s.Name)
	case before != nil && before.ID != c.Stop:
		return "", refuseWith(wire.CodeConflict, "schedule %s: %s goes on", s.Name, before.ID)
	case before != nil:
		t.endJob(before, wire.Stopped, "stopped by its schedule: "+c.Job.ID+" begins (overlap: stop)")
	}
	return t.beginRun(s, f, c.Error, wire.SubmitJob{Job: c.Job, Stages: c.Stages}), nil
}

// beginRun submits a scheduled run's job, and records the run as started, or as skipped if there is a problem. It
// returns the job's ID, or "" if the job was not started.
func (t *tx) beginRun(s *wire.Schedule, f wire.Firing, problem string, c wire.SubmitJob) string {
	if problem == "" {
		problem = t.submitRun(c)
	}
	f.State = wire.FiringStarted
	f.Reason = ""
	f.Job = c.Job.ID
	if problem != "" {
		f.State = wire.FiringSkipped
		f.Reason = problem
		f.Job = ""
	}
	t.setSchedule(*s, func(s *wire.Schedule) {
		t.recordScheduledRun(s, f)
		if f.Job != "" {
			s.Run = f.Job
		}
	})
	return f.Job
}

// submitRun submits a job. It returns "" if the job was stored, and otherwise the reason. If a stage is rejected after
// the job was stored, the job is kept and marked as failed.
func (t *tx) submitRun(c wire.SubmitJob) (problem string) {
	if t.job(c.Job.ID) != nil {
		return "job " + c.Job.ID + " exists already"
	}
	_, err := t.submitJob(c)
	if err == nil {
		return ""
	}
	if j := t.job(c.Job.ID); j != nil {
		t.endJob(j, wire.Failed, err.Message)
		return ""
	}
	return err.Message
}

// triggerSchedule starts or queues a manually triggered run, according to the overlap policy.
func (t *tx) triggerSchedule(c wire.TriggerSchedule) (string, *wire.Error) {
	s, err := t.checkSchedule(c.Schedule, 0)
	if err != nil {
		return "", err
	}
	f := wire.Firing{At: c.At, By: wire.ByTrigger, State: wire.FiringWaiting}
	before := t.runningJob(s)
	idle := before == nil && (s.Paused || len(s.Waiting) == 0)
	switch {
	case t.job(c.Job.ID) != nil:
		return "", refuseWith(wire.CodeConflict, "schedule %s: job %s exists already", s.Name, c.Job.ID)
	case !idle && s.When.Overlap == jobfile.OverlapQueue && len(s.Waiting) == 0:
		t.setSchedule(*s, func(s *wire.Schedule) { t.recordScheduledRun(s, f) })
		return c.Job.ID, nil
	case !idle && before != nil && s.When.Overlap != jobfile.OverlapStop:
		return "", refuseWith(wire.CodeConflict, "schedule %s: %s goes on (overlap: %s)", s.Name, before.ID, s.When.Overlap)
	case !idle && before == nil:
		return "", refuseWith(wire.CodeConflict, "schedule %s: a run is about to start", s.Name)
	case before != nil:
		t.endJob(before, wire.Stopped, "stopped by its schedule: "+c.Job.ID+" begins (overlap: stop)")
	}
	if id := t.beginRun(s, f, "", wire.SubmitJob{Job: c.Job, Stages: c.Stages}); id != "" {
		return id, nil
	}
	return "", refuseWith(wire.CodeConflict, "schedule %s: job %s could not be started", s.Name, c.Job.ID)
}

// warnJob sets the warning of an unfinished job.
func (t *tx) warnJob(c wire.WarnJob) (string, *wire.Error) {
	j := t.job(c.Job)
	switch {
	case j == nil:
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	case j.Status.Final() || j.Warning == c.Warning:
		return "", refuseWith(wire.CodeConflict, "job %s is %s, its warning %q", j.ID, j.Status, j.Warning)
	}
	t.setJob(*j, func(j *wire.Job) { j.Warning = c.Warning })
	return j.ID, nil
}
