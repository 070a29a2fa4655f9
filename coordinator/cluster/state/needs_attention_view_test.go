package state_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/wire"
)

// wants checks the result of explain.Attention, formatted as one line per item.
func (l *log) wants(want string) {
	l.t.Helper()
	var got []string
	for _, a := range explain.Attention(l.s.Read(), nil, l.now) {
		got = append(got, fmt.Sprintf("%s %s: %s", a.Kind, a.Job, a.Reason))
	}
	if text := strings.Join(got, "\n"); text != want {
		l.t.Errorf("a person is wanted for %q, want %q", text, want)
	}
}

// ended runs a job named nightly to completion. The job fails if fault is not empty.
func (l *log) ended(id, fault string) {
	l.t.Helper()
	l.must(wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: id, Name: "nightly"}, Stages: []wire.Stage{batch("s")}})
	l.finishStage(id, fault)
}

func (l *log) finishStage(id, fault string) {
	l.t.Helper()
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: id + "/s/0", Token: l.place(false, on(id+"/s/0", "a")), Error: fault, Cause: wire.CauseFatal})
}

func TestAttention_ListsFailedJobUntilRerunDismissedOrExpired(t *testing.T) {
	l := registry(t)
	l.ended("n1", "no rows")
	l.ended("n2", "no file")
	failure := "job_failed n2: " + l.job("n2").Reason
	l.wants(failure)
	l.must(wire.CmdMarkJob, wire.MarkJob{Job: "n2", Dismissed: new(true)})
	l.wants("")
	l.must(wire.CmdRetryJob, wire.RetryJob{Job: "n2"})
	l.wants("")
	l.finishStage("n2", "no file")
	l.wants(failure)
	l.ended("n3", "")
	l.wants("")
	l.ended("n4", "no file")
	l.now += (15 * 24 * time.Hour).Milliseconds()
	l.wants("")
}

func TestAttention_ListsNewestVersionUntilPromoted(t *testing.T) {
	l := registry(t)
	l.version("j1", "w1", asIs)
	l.wants("promotable j1: it passes its gates")
	l.must(wire.CmdPromote, to(1, wire.Production))
	l.wants("")
	l.version("j2", "w2", func(e *wire.Evaluation) { e.Of.AUC = 0.6 })
	l.wants("not_promoted j2: auc 0.6000 is below 0.75")
	l.must(wire.CmdMarkJob, wire.MarkJob{Job: "j2", Dismissed: new(true)})
	l.wants("")
	l.version("j3", "w3", asIs)
	l.version("j4", "w4", asIs)
	l.must(wire.CmdPromote, to(3, wire.Production))
	l.wants("not_promoted j4: it was compared with version 1, but production now has version 3")
}

func TestAttention_ListsAutomaticRollback(t *testing.T) {
	for _, byLeader := range []bool{true, false} {
		l := registry(t)
		l.version("j1", "w1", asIs)
		l.start(1)
		l.serve(1)
		l.move(all(1)...)
		l.version("j2", "w2", asIs)
		l.start(2)
		l.serve(2)
		l.move(split(1, 90, 2)...)
		l.wants("") // the rollout is in progress
		l.must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Rollback: true, Auto: byLeader, Reason: "many errors"})
		if byLeader {
			l.wants("traffic_taken_back j2: many errors")
		} else {
			l.wants("")
		}
	}
}

func TestAttention_DoesNotAttributeOlderRollbackToNewestVersion(t *testing.T) {
	l := registry(t)
	l.version("j1", "w1", asIs)
	l.start(1)
	l.serve(1)
	l.move(all(1)...)
	l.version("j2", "w2", asIs)
	l.version("j3", "w3", func(e *wire.Evaluation) { e.Of.AUC = 0.6 })
	l.start(2)
	l.serve(2)
	l.move(split(1, 90, 2)...)
	l.must(wire.CmdMoveTraffic, wire.MoveTraffic{Model: rasch, Rollback: true, Auto: true, Reason: "many errors"})
	l.wants("not_promoted j3: auc 0.6000 is below 0.75")
}

func TestAttention_ListsJobRejectedByGateOnlyOnce(t *testing.T) {
	l := registry(t)
	refuse := func(job string) {
		l.must(wire.CmdTaskResult, wire.TaskResult{Task: job + "/s/0", Token: l.place(false, on(job+"/s/0", "a")), Error: "bad", Cause: wire.CauseGate})
	}
	l.submit("model", append(l.lifeOf("w1"), batch("s", "register"))...)
	l.ends("model", "w1", func(e *wire.Evaluation) { e.Of.AUC = 0.6 })
	refuse("model")
	l.submit("data", batch("s"))
	refuse("data")
	l.wants("job_refused data: " + l.job("data").Reason + "\nnot_promoted model: auc 0.6000 is below 0.75")
}
