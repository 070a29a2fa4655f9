package alert_test

import (
	"fmt"
	"testing"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// holdRun completes a run that gives way to the rollout of version 2.
func (w *world) holdRun() {
	w.t.Helper()
	id := fmt.Sprint("nightly-", w.index)
	w.must(wire.CmdTriggerSchedule, wire.TriggerSchedule{
		Schedule: "nightly", Job: wire.Job{ID: id},
		Stages: []wire.Stage{{Name: "deploy", Kind: stagekind.Promote, Run: jobfile.Batch, Tasks: 1}},
	})
	task := id + "/deploy/0"
	w.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: task, Node: "w1", Session: "s"}}})
	result := fmt.Appendf(nil, `{"postponed":true,"why":%q}`, wire.DescribeRolloutWait("m", 2))
	w.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: w.index, Result: result})
	w.after(time.Second)
}

func TestScheduleSkipped_FiresWhileARolloutHoldsBackTwoRuns(t *testing.T) {
	t.Parallel()
	for name, resolve := range map[string]func(*world){
		"rollout ends":    func(w *world) { w.more.deployments[0].Next = 0 },
		"another version": func(w *world) { w.more.deployments[0].Next = 3 },
		"new rollout":     func(w *world) { w.more.deployments[0].Started = w.now },
		"pause":           func(w *world) { w.must(wire.CmdSetSchedule, wire.SetSchedule{Name: "nightly", Paused: true}) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := scheduledWorld(t, "skip")
			w.more.deployments = []*wire.Deployment{{Model: "m", Next: 2, Started: w.now}}
			w.holdRun()
			w.expect()
			w.holdRun()
			w.expect("schedule-skipped map[job:nightly model:m schedule:nightly] 1")
			resolve(w)
			w.look()
			w.expect()
		})
	}
}

func TestScheduleSkipped_FiresWhileARollbackHoldsAVersion(t *testing.T) {
	t.Parallel()
	w := scheduledWorld(t, "skip")
	w.more.held = []state.HeldVersion{{Schedule: "nightly", Model: "m", Version: 3, RolledBack: 2}}
	w.look()
	w.expect("schedule-skipped map[job:nightly model:m schedule:nightly] 1")
	w.more.held = nil
	w.look()
	w.expect()
}
