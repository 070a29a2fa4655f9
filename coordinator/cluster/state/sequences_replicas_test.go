package state_test

import (
	"runtime/debug"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// logEntry is an applied command.
type logEntry struct {
	index   uint64
	env     wire.Envelope
	outcome wire.Outcome
}

// wasAccepted reports whether the command was neither refused nor the repetition of a request.
func (e logEntry) wasAccepted() bool { return e.outcome.Code == wire.OK && e.outcome.Index == e.index }

// replicaSet applies one log to several stores that must agree, although they reach their states in different ways.
type replicaSet struct {
	t       *testing.T
	entries []logEntry

	replayed *state.Store // never loads a snapshot
	restored *state.Store // restarts from its own snapshots
	unpacked *state.Store // never keeps a job packed
	outdated *state.Store // loads snapshots like a release below featurelevel.ExactSnapshots; nil once it has been repaired

	records recordTracker // of replayed
	oldView *state.View   // of replayed, at the last comparison
	oldHash string        // of oldView, when it was current
}

func newReplicaSet(t *testing.T) *replicaSet {
	return &replicaSet{
		t: t, records: recordTracker{},
		replayed: state.New(), restored: state.New(), unpacked: state.New(), outdated: state.New(),
	}
}

// nextIndex returns the Raft index of the next command.
func (r *replicaSet) nextIndex() uint64 { return uint64(len(r.entries)) + 1 }

// apply applies a command to all stores, and checks the invariants that are cheap enough for every command.
func (r *replicaSet) apply(env wire.Envelope) {
	before := r.replayed.Read()
	r.entries = append(r.entries, logEntry{index: r.nextIndex(), env: env})
	entry := &r.entries[len(r.entries)-1]
	if env.Request != "" {
		r.replayed.DryRun(env) // must leave no trace, although its copy shares the records
	}
	entry.outcome = r.replayed.Apply(entry.index, env)
	for name, s := range r.followers() {
		if got := s.Apply(entry.index, env); !isSameOutcome(env, got, entry.outcome) {
			r.t.Fatalf("the %s store has the outcome %+v, want %+v", name, got, entry.outcome)
		}
	}
	r.unpacked.UnpackAll()

	after := r.replayed.Read()
	c := transition{t: r.t, logEntry: *entry, before: before, after: after, changedTables: r.records.update(r.t, after)}
	c.check()
	checkErasureSummary(r.t, after)
	checkErasureSummary(r.t, r.restored.Read())
}

// isSameOutcome compares the outcomes of a command. An error message counts only if the request table stores it.
func isSameOutcome(env wire.Envelope, a, b wire.Outcome) bool {
	if env.Request == "" {
		a.Error = b.Error
	}
	return a == b
}

// followers returns the stores that are compared with the replayed store, by name.
func (r *replicaSet) followers() map[string]*state.Store {
	stores := map[string]*state.Store{"restored": r.restored, "unpacked": r.unpacked}
	if r.outdated != nil {
		stores["outdated"] = r.outdated
	}
	return stores
}

// restart makes the restored and the outdated store load their own snapshots.
func (r *replicaSet) restart() {
	saved := snapshotOf(r.t, r.restored)
	checkSameLines(r.t, "the restored store has diverged", saved, snapshotOf(r.t, r.replayed))
	r.restored = loadSnapshot(r.t, saved)
	checkSameLines(r.t, "loading a snapshot has changed the state", snapshotOf(r.t, r.restored), saved)

	if r.replayed.Read().Level() < featurelevel.ExactSnapshots {
		r.outdated = loadSnapshot(r.t, snapshotOf(r.t, r.outdated))
		r.outdated.ResolveInputsAgain()
	}
}

// compareStates checks that all stores have the same snapshot, and that old views have not changed. The cluster must have
// reached featurelevel.ExactSnapshots.
func (r *replicaSet) compareStates() {
	want := snapshotOf(r.t, r.replayed)
	for name, s := range r.followers() {
		checkSameLines(r.t, "the "+name+" store has diverged", snapshotOf(r.t, s), want)
	}
	r.outdated = nil

	r.records.checkAll(r.t)
	if r.oldView != nil && r.oldView.Hash() != r.oldHash {
		r.t.Fatalf("the view at index %d has changed", r.oldView.Index())
	}
	r.oldView = r.replayed.Read()
	r.oldHash = r.oldView.Hash()
}

// compareReads checks that packing does not change what readers see.
func (r *replicaSet) compareReads() {
	got := strings.Join(describeJobs(r.t, r.replayed.Read()), "\n")
	want := strings.Join(describeJobs(r.t, r.unpacked.Read()), "\n")
	checkSameLines(r.t, "packing has changed a read", got, want)
}

// reportFailure must be deferred. It turns a panic into a failure, and prints the last commands of a failed sequence.
func (r *replicaSet) reportFailure() {
	if p := recover(); p != nil {
		defer r.t.FailNow()
		r.t.Errorf("panic: %v\n%s", p, debug.Stack())
	}
	if !r.t.Failed() {
		return
	}
	for _, e := range r.recentEntries(10) {
		r.t.Logf("%d: %s %.300s %s", e.index, e.env.Number.Name(), e.env.Body, e.outcome.Error)
	}
}

// recentEntries returns up to n entries from the end of the log.
func (r *replicaSet) recentEntries(n int) []logEntry { return r.entries[max(0, len(r.entries)-n):] }
