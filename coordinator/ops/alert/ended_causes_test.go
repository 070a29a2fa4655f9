package alert_test

import (
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const driftReason = "the dataset did not pass: drift.answers: x is above y: why; and nulls 0.2"

func (w *world) putSchedule(name string) {
	w.t.Helper()
	w.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: wire.Schedule{Name: name, When: jobfile.ScheduleSpec{Cron: "@daily"}}})
}

// passValidation submits a job that validates its data, and then waits in a stage of the kind next.
func (w *world) passValidation(j wire.Job, next stagekind.Kind) {
	w.t.Helper()
	w.must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: []wire.Stage{
		{Name: "one", Kind: stagekind.Validate, Run: jobfile.Batch, Tasks: 1},
		{Name: "two", Kind: next, Run: jobfile.Batch, Tasks: 1, After: []string{"one"}},
	}})
	task := j.ID + "/one/0"
	w.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: task, Node: "w1", Session: "s"}}})
	w.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: w.index})
}

func TestDrift_EndsWhenRegularRunPassesValidation(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	w.passValidation(wire.Job{ID: "older", Name: "a"}, stagekind.Noop)
	w.fail("a")
	w.run(wire.Job{ID: "bad", Name: "a"}, stagekind.Validate, wire.CauseGate, driftReason)
	w.passValidation(wire.Job{ID: "experiment", Name: "a", Role: wire.Experiment}, stagekind.Noop)
	w.passValidation(wire.Job{ID: "partly", Name: "a"}, stagekind.Validate)
	w.passValidation(wire.Job{ID: "other", Name: "b"}, stagekind.Noop)
	w.look()
	w.expect("data-gate map[job:a run:bad] 1", "drift map[job:a run:bad] 1", "job-failed map[job:a run:a] 1")
	w.passValidation(wire.Job{ID: "good", Name: "a"}, stagekind.Noop)
	w.look()
	w.expect("job-failed map[job:a run:a] 1")
}

func TestDeleteSchedule_EndsAlertsOfItsRuns(t *testing.T) {
	t.Parallel()
	const plain = "name: nightly\nkind: graph\nstages: [{name: one, kind: noop}]\n"
	const scheduled = plain + "schedule: '@daily'\n"
	w := scheduledWorld(t, "skip")
	w.run(wire.Job{ID: "gap", Name: "nightly", Schedule: "nightly"}, stagekind.Validate, wire.CauseFatal, wire.AdviceAfterGap)
	w.run(wire.Job{ID: "drift", Name: "nightly", Schedule: "nightly"}, stagekind.Validate, wire.CauseGate, driftReason)
	w.run(wire.Job{ID: "direct", Name: "nightly", Role: wire.RegularRun, Spec: scheduled}, stagekind.Noop, wire.CauseFatal, "broken")
	w.run(wire.Job{ID: "varied", Name: "nightly", Role: wire.Experiment, Spec: scheduled}, stagekind.Noop, wire.CauseFatal, "broken")
	w.trigger()
	w.must(wire.CmdWarnJob, wire.WarnJob{Job: w.s.Read().OpenJobs()[0].ID, Warning: "late"})
	w.look()
	if got := w.open(); len(got) != 4 {
		t.Fatalf("incidents = %q, want 4", got)
	}
	w.must(wire.CmdDeleteSchedule, wire.DeleteSchedule{Name: "nightly"})
	w.after(time.Second)
	w.expect()
	w.run(wire.Job{ID: "plain", Name: "nightly", Role: wire.RegularRun, Spec: plain}, stagekind.Noop, wire.CauseFatal, "broken")
	w.run(wire.Job{ID: "never-scheduled", Name: "b", Role: wire.RegularRun, Spec: scheduled}, stagekind.Noop, wire.CauseFatal, "broken")
	w.putSchedule("nightly")
	w.after(time.Second)
	w.expect("job-failed map[] 2")
}

func TestRenamedRule_NotifiesNoExcludedReceiver(t *testing.T) {
	t.Parallel()
	w := newWorld(t, jobfile.AlertRule{Name: "old", When: jobfile.WhenNoWorkers, To: []string{"chat"}})
	w.look()
	w.after(time.Minute)
	w.told("chat firing")
	w.rules[0].Name = "new"
	w.after(time.Minute)
	w.told("chat resolved")
	w.after(time.Minute)
	w.told("chat firing")
}
