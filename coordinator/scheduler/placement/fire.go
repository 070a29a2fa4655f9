package placement

import (
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/cron"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// gracePeriod is how late a scheduled run may start and still count as on time, in milliseconds. It is much longer than a
// leader election.
const gracePeriod = 60_000

// maxScheduledRuns limits the scheduled runs in one command.
const maxScheduledRuns = 1000

// Due returns the commands for the schedules and backfills that are due. now is the leader's clock in Unix
// milliseconds. Each schedule or backfill takes at most one step per call, because its next step depends on the result.
// All returned commands are valid in v. next is the earliest time at which more work is due, or 0.
func Due(v *state.View, now int64) (decisions []Decision, next int64) {
	if v.Level() < featurelevel.Schedules {
		return nil, 0
	}
	wake := func(at int64) {
		if at > now && (next == 0 || at < next) {
			next = at
		}
	}
	for _, s := range v.Schedules(nil) {
		run := findRunningJob(v, s)
		if d, ok := warnOfLateRun(s, run, now, wake); ok {
			decisions = append(decisions, d)
		}
		if !s.Paused {
			wake(s.Next)
		}
		if d, ok := fireDue(s, run, now); ok {
			decisions = append(decisions, d)
		} else if d, ok := startWaiting(v, s, run); ok {
			decisions = append(decisions, d)
		}
	}
	return append(decisions, stepBackfills(v)...), next
}

// Rewinds returns commands that reset each schedule whose next run is later than its cron expression allows at time
// now. This happens if a schedule ran or was stored while the leader's clock was ahead.
func Rewinds(v *state.View, now int64) (decisions []Decision) {
	if v.Level() < featurelevel.ClockRecovery {
		return nil
	}
	for _, s := range v.Schedules(nil) {
		line, err := s.When.Line()
		if err != nil || s.Paused {
			continue
		}
		// Look ahead by gracePeriod, so that a run that another leader has just recorded is not repeated.
		if next := line.Next(now + gracePeriod); next != 0 && next < s.Next {
			decisions = append(decisions, Decision{wire.CmdFireSchedule, wire.FireSchedule{Schedule: s.Name, At: s.Next, Next: next}})
		}
	}
	return decisions
}

// findRunningJob returns the schedule's last run if it has not ended, or nil.
func findRunningJob(v *state.View, s *wire.Schedule) *wire.Job {
	j, ok := v.Job(nil, s.Run)
	if !ok || j.Status.Final() {
		return nil
	}
	return j
}

// warnOfLateRun warns once about a run that has missed its deadline (finish_by). It calls wake with the deadline.
func warnOfLateRun(s *wire.Schedule, run *wire.Job, now int64, wake func(int64)) (Decision, bool) {
	if run == nil || run.Warning != "" {
		return Decision{}, false
	}
	by := s.When.Deadline(run.At)
	wake(by)
	if by == 0 || now < by {
		return Decision{}, false
	}
	text := fmt.Sprintf("has not finished %s after its scheduled time (finish_by: %s)", s.When.FinishBy, s.When.FinishBy)
	return Decision{wire.CmdWarnJob, wire.WarnJob{Job: run.ID, Warning: text}}, true
}

// fireDue returns the command that records the scheduled runs that are due. The catch-up policy applies to runs that
// were missed because the cluster had no leader.
func fireDue(s *wire.Schedule, run *wire.Job, now int64) (Decision, bool) {
	if s.Paused || s.Next == 0 || s.Next > now {
		return Decision{}, false
	}
	line, err := s.When.Line()
	if err != nil {
		return Decision{}, false // this release does not know the time zone; the run stays due until a newer release is the leader
	}
	due := []int64{s.Next}
	limit := maxScheduledRuns
	if s.When.Catchup == jobfile.CatchupAll {
		limit = wire.KeepFirings - len(s.Waiting) // further runs stay due until the queue has room
	}
	after := line.Next(s.Next)
	for ; after != 0 && after <= now && len(due) < limit; after = line.Next(after) {
		due = append(due, after)
	}
	complete := after == 0 || after > now
	if limit <= 0 {
		return Decision{}, false
	}
	c := wire.FireSchedule{Schedule: s.Name, At: s.Next, Next: after}
	inTime := complete && len(due) == 1 && now-s.Next <= gracePeriod
	switch {
	case inTime:
		c.Firings = applyOverlap(s, run, due[0])
	case s.When.Catchup == jobfile.CatchupAll:
		for _, at := range due {
			c.Firings = append(c.Firings, wire.Firing{At: at, By: wire.ByCatchup, State: wire.FiringWaiting})
		}
	default:
		c.Firings = catchUp(s, run, due, complete, now)
	}
	return Decision{wire.CmdFireSchedule, c}, true
}

// catchUp marks the overdue runs as missed, and returns their records. The newest run is an exception: it still starts
// if the catch-up policy is "last", or if it is on time. complete is false if the list was truncated, and therefore
// lacks the newest run.
func catchUp(s *wire.Schedule, run *wire.Job, due []int64, complete bool, now int64) []wire.Firing {
	last := due[len(due)-1]
	missed := due
	runLast := complete && (s.When.Catchup == jobfile.CatchupLast || now-last <= gracePeriod)
	if runLast {
		missed = due[:len(due)-1]
	}
	var all []wire.Firing
	for k, at := range missed[max(0, len(missed)-wire.KeepFirings):] {
		f := wire.Firing{At: at, By: wire.ByCron, State: wire.FiringMissed, Reason: "the cluster had no leader at that time (catchup: " + s.When.Catchup + ")"}
		if more := len(missed) - wire.KeepFirings; k == 0 && more > 0 {
			f.Reason += fmt.Sprintf("; %d earlier runs were also missed", more)
		}
		all = append(all, f)
	}
	switch {
	case runLast && now-last <= gracePeriod:
		all = append(all, applyOverlap(s, run, last)...)
	case runLast:
		made := applyOverlap(s, run, last)
		made[len(made)-1].By = wire.ByCatchup
		all = append(all, made...)
	}
	return all
}

// applyOverlap applies the overlap policy to a new scheduled run. It returns the record of that run, preceded by the
// records of any waiting runs that it replaces.
func applyOverlap(s *wire.Schedule, run *wire.Job, at int64) []wire.Firing {
	f := wire.Firing{At: at, By: wire.ByCron, State: wire.FiringWaiting}
	if run == nil && len(s.Waiting) == 0 {
		return []wire.Firing{f}
	}
	if countKeptScheduledRuns(s) >= wire.KeepFirings { // an earlier catch-up policy may have filled the queue
		f.State = wire.FiringSkipped
		f.Reason = fmt.Sprintf("%d scheduled runs are already waiting", wire.KeepFirings)
		return []wire.Firing{f}
	}
	switch s.When.Overlap {
	case jobfile.OverlapQueue:
		var all []wire.Firing
		for _, w := range s.Waiting {
			if w.By == wire.ByCron {
				w.State = wire.FiringSkipped
				w.Reason = "a newer scheduled run replaced it in the queue (overlap: queue)"
				all = append(all, w)
			}
		}
		return append(all, f)
	case jobfile.OverlapStop:
		return []wire.Firing{f}
	}
	f.State = wire.FiringSkipped
	f.Reason = "earlier runs are still waiting (overlap: skip)"
	if run != nil {
		f.Reason = run.ID + " is still running (overlap: skip)"
	}
	return []wire.Firing{f}
}

// countKeptScheduledRuns counts the waiting runs that a new scheduled run would not replace.
func countKeptScheduledRuns(s *wire.Schedule) int {
	n := 0
	for _, w := range s.Waiting {
		if w.By != wire.ByCron || s.When.Overlap != jobfile.OverlapQueue {
			n++
		}
	}
	return n
}

// startWaiting returns the command that starts the first waiting run, if that run may start now.
func startWaiting(v *state.View, s *wire.Schedule, run *wire.Job) (Decision, bool) {
	if len(s.Waiting) == 0 {
		return Decision{}, false
	}
	f := s.Waiting[0]
	if s.Paused && f.By != wire.ByTrigger {
		return Decision{}, false
	}
	c := wire.StartRun{Schedule: s.Name, At: f.At, By: f.By}
	if run != nil {
		// Catch-up runs wait for their predecessor even under the policy "stop". Otherwise each of them would stop the
		// previous run.
		if s.When.Overlap != jobfile.OverlapStop || f.By == wire.ByCatchup {
			return Decision{}, false
		}
		c.Stop = run.ID
	}
	var err error
	if c.Job, c.Stages, err = RunOf(s, f, Run{Level: v.Level(), State: v}); err != nil {
		c.Error = err.Error()
	}
	return Decision{wire.CmdStartRun, c}, true
}

// RunOf returns the job and the stages of a scheduled run. The job ID consists of the schedule's name and the scheduled
// time, so that a run cannot start twice. The time of f replaces run.At.
func RunOf(s *wire.Schedule, f wire.Firing, run Run) (wire.Job, []wire.Stage, error) {
	prefix := ""
	if f.By == wire.ByTrigger {
		prefix = "t"
	}
	run.At = f.At
	return expandJob(wire.Job{
		ID: s.Name + "-" + prefix + cron.Stamp(f.At), Name: s.Name, Kind: s.Kind, Priority: s.Priority,
		Spec: s.Spec, SpecHash: s.SpecHash, At: f.At, Schedule: s.Name,
	}, run)
}

// expandJob parses the job's file and returns the job with its stages.
func expandJob(j wire.Job, run Run) (wire.Job, []wire.Stage, error) {
	s, err := Submit(j.Spec, run)
	if err != nil {
		return j, nil, err
	}
	if s.Text != j.Spec {
		j.Spec = s.Text
		j.SpecHash = s.Hash()
	}
	return j, s.Stages, nil
}
