package alert_test

import (
	"fmt"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const skipping = "schedule-skipped map[job:nightly schedule:nightly] 1"

func scheduledWorld(t *testing.T, overlap string) *world {
	t.Helper()
	w := newWorld(t)
	w.node("w1")
	when := jobfile.ScheduleSpec{Cron: "@daily", Overlap: overlap}
	w.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: wire.Schedule{Name: "nightly", When: when, Next: 1}})
	return w
}

// fire records the schedule's next run in the given state.
func (w *world) fire(state wire.FiringState) {
	w.t.Helper()
	s, _ := w.s.Read().Schedule(nil, "nightly")
	run := wire.Firing{At: s.Next, By: wire.ByCron, State: state, Reason: "a reason"}
	w.must(wire.CmdFireSchedule, wire.FireSchedule{Schedule: s.Name, At: s.Next, Next: s.Next + 1, Firings: []wire.Firing{run}})
	w.look()
}

func (w *world) trigger() {
	w.t.Helper()
	w.must(wire.CmdTriggerSchedule, wire.TriggerSchedule{
		Schedule: "nightly", Job: wire.Job{ID: fmt.Sprint("nightly-", w.index), Name: "nightly", Schedule: "nightly"},
		Stages: []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}},
	})
	w.look()
}

func TestScheduleSkipped_FiresFromTheSecondRun(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		state   wire.FiringState
		resolve func(*world)
	}{
		"a run starts": {wire.FiringSkipped, (*world).trigger},
		"pause":        {wire.FiringSkipped, func(w *world) { w.must(wire.CmdSetSchedule, wire.SetSchedule{Name: "nightly", Paused: true}) }},
		"catch-up":     {wire.FiringMissed, func(w *world) { w.fire(wire.FiringWaiting) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := scheduledWorld(t, "skip")
			w.fire(c.state)
			w.expect()
			w.fire(c.state)
			w.expect(skipping)
			c.resolve(w)
			w.look()
			w.expect()
		})
	}
}

func TestScheduleSkipped_FiresIfNoRunFinishes(t *testing.T) {
	t.Parallel()
	w := scheduledWorld(t, jobfile.OverlapStop)
	w.trigger()
	w.trigger()
	w.expect()
	w.trigger()
	w.expect(skipping)
}

func TestJobFailed_FindsAScheduledRunBehindManyJobs(t *testing.T) {
	t.Parallel()
	w := scheduledWorld(t, "skip")
	w.run(wire.Job{ID: "nightly-1", Name: "nightly", Schedule: "nightly"}, stagekind.Noop, wire.CauseFatal, "broken")
	for k := range 1000 {
		w.run(wire.Job{ID: fmt.Sprint("other-", k), Name: "other"}, stagekind.Noop, wire.CauseNone, "")
	}
	w.look()
	w.expect("job-failed map[job:nightly run:nightly-1 schedule:nightly] 1")
}
