package state_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func TestPutAudit_RejectsStaleTrailHead(t *testing.T) {
	l := newLog(t)
	put := func(seq, after uint64, lost bool) wire.Code {
		return l.apply(wire.CmdPutAudit, wire.PutAudit{
			Coordinator: "c1", Head: &wire.AuditHead{Seq: seq, Hash: fmt.Sprint("h", seq)}, After: after, Lost: lost,
		}).Code
	}
	for _, c := range []struct {
		seq, after uint64
		lost       bool
		want       wire.Code
	}{
		{0, 0, false, wire.CodeInvalid},
		{10, 3, false, wire.CodeConflict}, // there is no earlier head
		{10, 0, false, wire.OK},
		{9, 10, false, wire.CodeConflict},
		{12, 0, false, wire.CodeConflict}, // the sender does not know about line 10
		{12, 10, false, wire.OK},
		{5, 12, true, wire.OK}, // the trail was truncated
		{6, 5, false, wire.OK},
	} {
		if got := put(c.seq, c.after, c.lost); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
	got, _ := l.s.Read().AuditTrail("c1")
	want := &wire.AuditTrail{Coordinator: "c1", Head: wire.AuditHead{Seq: 6, Hash: "h6"}, Lost: []wire.AuditHead{{Seq: 12, Hash: "h12"}}, ModifyIndex: l.index}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	// A coordinator with the same name in another cluster has a separate trail.
	l.must(wire.CmdPutAudit, wire.PutAudit{Coordinator: "c1", Cluster: "other", Head: &wire.AuditHead{Seq: 2, Hash: "h2"}})
	if got, _ := l.s.Read().AuditTrail("c1"); got.Head.Seq != 2 || got.Lost != nil || got.Cluster != "other" {
		t.Errorf("in another cluster: %+v", got)
	}
}

func TestPutAudit_NeverReplacesAuditKey(t *testing.T) {
	l := newLog(t)
	if key := l.s.Read().AuditKey(); key != nil {
		t.Errorf("a new state has the key %q", key)
	}
	l.must(wire.CmdPutAudit, wire.PutAudit{Key: []byte("one")})
	l.must(wire.CmdPutAudit, wire.PutAudit{Key: []byte("two")})
	if key := l.s.Read().AuditKey(); string(key) != "one" {
		t.Errorf("the key is %q", key)
	}
}

func TestResult_ReportsOutcomeOfAppliedCommand(t *testing.T) {
	l := newLog(t)
	l.as("r1", wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{batch("s")}})
	ok := l.index
	l.as("r1", wire.CmdSubmitJob, wire.SubmitJob{Job: wire.Job{ID: "j", Name: "j"}, Stages: []wire.Stage{batch("s")}})
	l.as("r2", wire.CmdStopJob, wire.StopJob{Job: "none"})
	refused := l.index
	for index, want := range map[uint64]string{ok: state.ResultOK, ok + 1: state.ResultRepeated, refused: "not_found", refused + 1: state.ResultUnknown, 1: state.ResultUnknown} {
		if got := l.s.Result(index, ""); got != want {
			t.Errorf("entry %d: %q, want %q", index, got, want)
		}
	}
	// After restoring a snapshot, a process knows only the results of commands with a request ID.
	restored := state.New()
	if err := restored.Restore(strings.NewReader(snapshotOf(t, l.s))); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		index         uint64
		request, want string
	}{{ok, "r1", state.ResultOK}, {ok + 1, "r1", state.ResultUnknown}, {refused, "r2", "not_found"}, {refused, "", state.ResultUnknown}} {
		if got := restored.Result(c.index, c.request); got != c.want {
			t.Errorf("restored, entry %d of %q: %q, want %q", c.index, c.request, got, c.want)
		}
	}
}

// An evicted result is reported as unknown, not as a success.
func TestResult_IsUnknownAfterEviction(t *testing.T) {
	l := newLog(t)
	l.apply(wire.CmdStopJob, wire.StopJob{Job: "none"})
	first := l.index
	for range 5000 {
		l.apply(wire.CmdStopJob, wire.StopJob{Job: "none"})
	}
	if got := l.s.Result(first, ""); got != state.ResultUnknown {
		t.Errorf("the first is %q", got)
	}
	if got := l.s.Result(l.index, ""); got != "not_found" {
		t.Errorf("the last is %q", got)
	}
}
