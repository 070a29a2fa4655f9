package alert_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// world is a test fixture: a state store, a clock and alert rules. It evaluates the rules as the leader does.
type world struct {
	t     *testing.T
	s     *state.Store
	index uint64
	now   int64
	rules []jobfile.AlertRule
	seen  map[string]int64
	facts alert.Facts
	more  *models
}

// models holds the fake deployments, replicas and evaluation that view returns in place of the stored data.
type models struct {
	deployments []*wire.Deployment
	replicas    map[int][]string
	evaluation  *wire.Evaluation
	held        []state.HeldVersion
}

// view is a state.View whose model data comes from the field more.
type view struct {
	*state.View
	more *models
}

func (v view) Deployments(*state.Watch) []*wire.Deployment { return v.more.deployments }
func (v view) HeldVersions() []state.HeldVersion           { return v.more.held }
func (v view) Replicas(string) map[int][]string            { return v.more.replicas }
func (v view) Evaluation(_ *state.Watch, id string) (*wire.Evaluation, bool) {
	return v.more.evaluation, v.more.evaluation != nil && v.more.evaluation.ID == id
}

const second = int64(1000)

func newWorld(t *testing.T, rules ...jobfile.AlertRule) *world {
	t.Helper()
	if rules == nil {
		rules = jobfile.DefaultAlertRules()
	}
	w := &world{t: t, s: state.New(), now: 1_000_000_000, rules: rules, more: &models{}}
	w.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	return w
}

func (w *world) must(n wire.Number, body any) {
	w.t.Helper()
	env, err := state.Envelope(n, body, "test", "")
	if err != nil {
		w.t.Fatal(err)
	}
	w.index++
	env.Time = w.now
	if out := w.s.Apply(w.index, env); out.Code != wire.OK {
		w.t.Fatalf("command %d: %s", n, out.Error)
	}
}

// look evaluates the rules, stores the changes, and returns how many incidents changed.
func (w *world) look() int {
	w.t.Helper()
	d := alert.Evaluate(alert.Input{View: view{w.s.Read(), w.more}, Facts: w.facts, Rules: w.rules, Now: w.now, Seen: w.seen})
	w.seen = d.Seen
	if len(d.Changes) > 0 {
		w.must(wire.CmdPutAlerts, wire.PutAlerts{Alerts: d.Changes})
	}
	return len(d.Changes)
}

// after advances the clock by d and then calls look.
func (w *world) after(d time.Duration) int {
	w.t.Helper()
	w.now += d.Milliseconds()
	return w.look()
}

// open returns the open incidents as "RULE labels count".
func (w *world) open() []string {
	found := []string{}
	for _, a := range w.s.Read().OpenAlerts(nil) {
		found = append(found, fmt.Sprintf("%s %v %d", a.Rule, a.Labels, a.Count))
	}
	slices.Sort(found)
	return found
}

func (w *world) expect(want ...string) {
	w.t.Helper()
	if d := cmp.Diff(append([]string{}, want...), w.open()); d != "" {
		w.t.Error(d)
	}
}

func (w *world) node(id string) {
	w.t.Helper()
	w.must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: id, Session: "s", Role: wire.RoleWorker, Resources: wire.Resources{Cores: 64}, Stages: stagekind.Versions()}})
}

func (w *world) down(id, reason string) {
	w.t.Helper()
	w.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: id, Status: wire.NodeDown, Reason: reason})
}

// run submits and completes a single-stage job. The job fails unless cause is wire.CauseNone.
func (w *world) run(j wire.Job, kind stagekind.Kind, cause wire.Cause, reason string) {
	w.t.Helper()
	w.runStage(j, wire.Stage{Name: "one", Kind: kind}, cause, reason)
}

// runStage is like run, for a job that consists of the given stage.
func (w *world) runStage(j wire.Job, stage wire.Stage, cause wire.Cause, reason string) {
	w.t.Helper()
	stage.Run = jobfile.Batch
	stage.Tasks = 1
	w.must(wire.CmdSubmitJob, wire.SubmitJob{Job: j, Stages: []wire.Stage{stage}})
	task := j.ID + "/" + stage.Name + "/0"
	w.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: task, Node: "w1", Session: "s"}}})
	w.must(wire.CmdTaskResult, wire.TaskResult{Task: task, Token: w.index, Cause: cause, Error: reason})
}

func TestJobFailed_GroupsManyFailuresIntoOneIncident(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	for k := range 30 {
		w.run(wire.Job{ID: fmt.Sprintf("j%02d-x", k), Name: fmt.Sprintf("j%02d", k)}, stagekind.Noop, wire.CauseFatal, "broken")
		w.look()
	}
	w.expect("job-failed map[] 30")
	a := w.s.Read().OpenAlerts(nil)[0]
	if !strings.Contains(a.Text, "job j00-x failed: ") || !strings.Contains(a.Text, "; and 25 more. Find the cause with \"cohort job status j00-x\"") {
		t.Errorf("text %q", a.Text)
	}
	if n := w.after(time.Second); n != 0 {
		t.Errorf("the same again changed %d incidents", n)
	}
	for k := range 30 {
		w.run(wire.Job{ID: fmt.Sprintf("j%02d-y", k), Name: fmt.Sprintf("j%02d", k)}, stagekind.Noop, wire.CauseNone, "")
	}
	w.after(time.Second)
	w.expect()
	if over := w.s.Read().ResolvedAlerts(nil, 0); len(over) != 1 || over[0].ID != a.ID || over[0].Count != 30 || over[0].Ended != w.now {
		t.Errorf("over: %+v", over)
	}
	w.run(wire.Job{ID: "j00-z", Name: "j00"}, stagekind.Noop, wire.CauseFatal, "broken")
	w.after(time.Second)
	w.expect("job-failed map[job:j00 run:j00-z] 1")
	if again := w.s.Read().OpenAlerts(nil)[0]; again.ID == a.ID {
		t.Error("the incident that was over is open again")
	}
}

func TestJobFailed_IgnoresStoppedRetriedAndUnimprovedJobs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	w.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "stopped", Name: "a"}, Stages: []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}}})
	w.must(wire.CmdStopJob, wire.StopJob{Job: "stopped"})
	w.run(wire.Job{ID: "level", Name: "b"}, stagekind.Evaluate, wire.CauseGate, "no better")
	w.more.evaluation = &wire.Evaluation{ID: "level/one", Gates: []wire.GateResult{{Name: "auc", Pass: true}, {Name: "improvement"}}}
	w.look()
	w.expect()
	w.more.evaluation.Gates[0].Pass = false // now a gate other than "improvement" fails too
	w.look()
	w.expect("job-failed map[job:b run:level] 1")
	// A retried job no longer counts as failed.
	w.must(wire.CmdRetryJob, wire.RetryJob{Job: "level"})
	w.look()
	w.expect()
}

func TestJobFailed_OutlastsSuccessfulBackfill(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.putSchedule("a")
	w.node("w1")
	regular := wire.Stage{Name: "validate", Kind: stagekind.Noop, Line: "a"}
	backfill := wire.Stage{Name: "validate", Kind: stagekind.Noop} // a backfill is in no series
	w.runStage(wire.Job{ID: "a-1", Name: "a", Schedule: "a"}, regular, wire.CauseFatal, "broken")
	w.look()
	w.runStage(wire.Job{ID: "a-2", Name: "a", Schedule: "a"}, backfill, wire.CauseNone, "")
	w.after(time.Second)
	w.expect("job-failed map[job:a run:a-1 schedule:a] 1")
	w.runStage(wire.Job{ID: "a-3", Name: "a", Schedule: "a"}, regular, wire.CauseNone, "")
	w.after(time.Second)
	w.expect()
}

func TestJobFailed_EndsOnlyWithRegularRun(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.putSchedule("a")
	w.node("w1")
	w.run(wire.Job{ID: "a-1", Name: "a", Schedule: "a"}, stagekind.Noop, wire.CauseFatal, "broken")
	w.run(wire.Job{ID: "a-2", Name: "a", Role: wire.Experiment}, stagekind.Noop, wire.CauseFatal, "broken")
	w.run(wire.Job{ID: "a-3", Name: "a", Role: wire.Experiment}, stagekind.Noop, wire.CauseNone, "")
	w.look()
	w.expect("job-failed map[job:a run:a-1 schedule:a] 1")
	w.run(wire.Job{ID: "a-4", Name: "a", Role: wire.RegularRun}, stagekind.Noop, wire.CauseNone, "")
	w.after(time.Second)
	w.expect()
}

func TestJobFailed_ExpiresOnlyForUnscheduledJobs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.putSchedule("weekly")
	w.node("w1")
	w.run(wire.Job{ID: "once", Name: "once"}, stagekind.Noop, wire.CauseFatal, "broken")
	w.run(wire.Job{ID: "weekly-1", Name: "weekly", Schedule: "weekly"}, stagekind.Noop, wire.CauseFatal, "broken")
	w.look()
	w.expect("job-failed map[] 2")
	w.after(25 * time.Hour)
	w.expect("job-failed map[job:weekly run:weekly-1 schedule:weekly] 2")
}

func TestIncidents_DistinguishDataGatesFromDrift(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	w.run(wire.Job{ID: "a", Name: "a"}, stagekind.Validate, wire.CauseGate, "the dataset did not pass: completeness 0.5 is below 0.95")
	w.run(wire.Job{ID: "b", Name: "b"}, stagekind.Validate, wire.CauseGate, "the dataset did not pass: drift.answers: x is above y: why; and nulls 0.2")
	w.run(wire.Job{ID: "c", Name: "c"}, stagekind.Validate, wire.CauseGate, "the dataset did not pass: drift.rate: x is above y: why")
	w.look()
	w.expect("data-gate map[job:a run:a] 1", "data-gate map[job:b run:b] 1", "drift map[job:b run:b] 1", "drift map[job:c run:c] 1")
}

func TestWorkerLost_IgnoresAKeptDrain(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	w.node("w2")
	w.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "w2", Status: wire.NodeDraining, Reason: "drained by ann", Keep: true})
	w.down("w2", "has not registered since the snapshot was restored")
	w.look()
	w.after(10 * time.Minute)
	w.expect()
}

func TestRule_FiresOnlyAfterConditionPersists(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	w.node("w2")
	w.down("w2", "no renewal for 5s")
	w.look()
	w.after(59 * time.Second)
	w.expect()
	w.seen = nil // simulate a new leader, which restarts the rule's For timer
	w.after(59 * time.Second)
	w.after(59 * time.Second)
	w.expect()
	w.after(time.Second)
	w.expect("worker-lost map[worker:w2] 1")
	w.seen = nil // an open incident survives another leader change
	if n := w.after(time.Second); n != 0 {
		t.Errorf("%d changes under another leader", n)
	}
	w.expect("worker-lost map[worker:w2] 1")
	w.node("w2")
	w.after(time.Second)
	w.expect()
	w.down("w2", wire.ReasonLeft+": drained by ann")
	w.down("w1", wire.ReasonLeft+": drained by ann")
	w.look()
	w.after(10 * time.Minute)
	w.expect("no-workers map[] 1")
}

func TestIncidents_OpenForWaitingStagesLateRunsAndLeaderChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.putSchedule("big")
	w.node("w1")
	w.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "big", Schedule: "big"}, Stages: []wire.Stage{
		{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1, Resources: wire.Resources{Cores: 1000}},
		{Name: "two", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1, After: []string{"one"}},
	}})
	w.look()
	w.after(15*time.Minute - time.Second)
	w.expect()
	w.must(wire.CmdWarnJob, wire.WarnJob{Job: "j", Warning: "goes on 6h after"})
	w.facts.LeaderChanges = 3
	w.after(time.Second)
	w.expect(
		"leader-changes map[] 1", "schedule-late map[job:big run:j schedule:big] 1", "stage-waiting map[job:big run:j schedule:big stage:one] 1")
	w.must(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{{Task: "j/one/0", Node: "w1", Session: "s"}}})
	w.facts.LeaderChanges = 2
	w.after(time.Second)
	w.expect("schedule-late map[job:big run:j schedule:big] 1")
}

func TestIncidents_OpenForDegradedAndRolledBackDeployments(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	d := &wire.Deployment{Model: "m", Status: wire.Live, Routes: []wire.Route{{Version: 1, Percent: 90}, {Version: 2, Percent: 10}}, Spec: jobfile.DeploySpec{Replicas: 2}}
	w.more.deployments, w.more.replicas = []*wire.Deployment{d}, map[int][]string{1: {"a", "b"}, 2: {"c", "d"}}
	w.look()
	w.expect()
	w.more.replicas = map[int][]string{1: {"a", "b"}, 2: {"c"}}
	w.look()
	w.after(2 * time.Minute)
	w.expect("deployment-degraded map[model:m] 1")
	if a := w.s.Read().OpenAlerts(nil)[0]; !strings.Contains(a.Text, "version 2 of model m has 1 of 2 replicas ready") {
		t.Errorf("text %q", a.Text)
	}
	d.Status, d.Reason, d.Routes = wire.RolledBack, "rolled back by hand", []wire.Route{{Version: 1, Percent: 100}}
	w.look()
	w.expect()
	d.Reason = "version 2: rolled back by hand"
	w.look()
	w.expect()
	d.Undone, d.Reason = true, "version 2: calibration 0.3 is above 0.15 for 30s"
	w.look()
	w.expect("model-rolled-back map[model:m] 1")
}

func TestIncidents_ResolveWhenRuleIsRemoved(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.look()
	w.after(time.Minute)
	w.expect("no-workers map[] 1")
	w.rules = []jobfile.AlertRule{{Name: "other", When: jobfile.WhenNoWorkers}}
	w.after(time.Second)
	w.expect("other map[] 1")
}

// When a rule stops grouping by a label, incidents that differ only in that label merge.
func TestIncidents_MergeWhenRuleDropsGroupLabel(t *testing.T) {
	t.Parallel()
	w := newWorld(t, jobfile.AlertRule{Name: "lost", When: jobfile.WhenWorkerLost, Group: []string{"worker"}})
	for _, id := range []string{"w1", "w2"} {
		w.node(id)
		w.down(id, "no renewal for 5s")
		w.after(time.Second)
	}
	w.expect("lost map[worker:w1] 1", "lost map[worker:w2] 1")
	newest := w.s.Read().OpenAlerts(nil)[1].ID
	w.rules[0].Group = nil
	w.after(time.Second)
	w.expect("lost map[] 2")
	if open := w.s.Read().OpenAlerts(nil); open[0].ID != newest {
		t.Errorf("the older of two goes on: %+v", open)
	}
	w.node("w1")
	w.node("w2")
	w.after(time.Second)
	w.expect()
}

// Each kind of machine problem opens one incident, which is resolved when the problem ends.
func TestIncidents_OpenAndResolveForMachineProblems(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node("w1")
	member := func(id string, alive bool) wire.Coordinator {
		return wire.Coordinator{ID: id, Raft: "host:1", Voter: true, Alive: alive}
	}
	fine := wire.Checkup{Disk: 100 << 30, DiskFree: 50 << 30, CertificateEnds: w.now + 90*24*3600*second}
	for want, c := range map[string]alert.Facts{
		"coordinator-lost map[coordinator:c2] 1": {Coordinators: []wire.Coordinator{
			member("c1", true), member("c2", false), member("c3", true), {ID: "stranger"}, // "stranger" is not a Raft member
		}},
		"disk-full map[coordinator:c1] 1": {Checkups: map[string]wire.Checkup{"c1": {Disk: 100 << 30, DiskFree: 4 << 30}, "c2": fine}},
		"disk-full map[worker:w1] 1":      {Machines: map[string]*wire.MachineUse{"w1": {Disk: 10 << 30, DiskFree: 1 << 29}, "w2": nil}},
		"certificate-ends map[coordinator:c2] 1": {Checkups: map[string]wire.Checkup{
			"c1": fine, "c2": {Disk: 1 << 40, DiskFree: 1 << 39, CertificateEnds: w.now + 13*24*3600*second},
		}},
	} {
		w.facts = c
		w.look()
		w.after(time.Minute)
		w.expect(want)
		if n := w.after(time.Minute); n != 0 {
			t.Errorf("%s: it changed %d times while it lasted", want, n)
		}
		w.facts = alert.Facts{Checkups: map[string]wire.Checkup{"c1": fine}}
		w.after(time.Second)
		w.expect()
	}
}
