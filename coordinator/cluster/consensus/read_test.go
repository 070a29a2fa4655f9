package consensus

import (
	"errors"
	"testing"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// propose commits a command that changes nothing.
func propose(t *testing.T, n *Node) {
	t.Helper()
	env, err := state.Envelope(wire.CmdStopJob, wire.StopJob{Job: "none"}, "ann", "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Propose(access.With(t.Context(), access.Identity{From: "10.0.0.1"}), env); err != nil {
		t.Fatal(err)
	}
}

// readAll returns all applied entries.
func readAll(t *testing.T, n *Node) (all []Entry) {
	t.Helper()
	poll.Until(t, "Raft counts what it has answered", func() bool { return n.raft.AppliedIndex() >= n.fsm.applied.Load() })
	for at := uint64(0); ; {
		e, ok, err := n.ReadApplied(at)
		if err != nil {
			t.Fatal(err)
		}
		if !ok {
			return all
		}
		at = e.Index
		all = append(all, e)
	}
}

func TestReadApplied_ReturnsEntriesInOrder(t *testing.T) {
	t.Parallel()
	n, _ := overTCP(t, "c1", "", true)
	propose(t, n)
	level(t, n, wire.FeatureLevel)
	propose(t, n)
	all := readAll(t, n)
	if len(all) < 4 || len(all[0].Members) != 1 || all[0].Members[0].ID != "c1" {
		t.Fatalf("got %+v", all)
	}
	var from []string
	for k, e := range all {
		if e.Index != uint64(k+1) || e.Missing {
			t.Errorf("entry %d is %+v", k+1, e)
		}
		if e.Command != nil && e.Command.Number == wire.CmdStopJob {
			from = append(from, e.Command.From)
		}
	}
	if len(from) != 2 || from[0] != "10.0.0.1" || from[1] != "10.0.0.1" {
		t.Errorf("the commands came from %q", from)
	}
}

// A restarted member lacks the state until it hears from a leader, and CaughtUp is false until then.
func TestCaughtUp_IsFalseAfterRestartUntilLeaderIsContacted(t *testing.T) {
	t.Parallel()
	lead, _ := overTCP(t, "c1", "", true)
	dir := t.TempDir()
	first, at := overTCP(t, "c2", dir, false)
	if err := errors.Join(first.Enter(lead.Cluster()), lead.Admit(t.Context(), Member{Peer{"c2", at}, false})); err != nil {
		t.Fatal(err)
	}
	level(t, lead, wire.FeatureLevel)
	poll.Until(t, "c2 has the state", func() bool { return first.state.Read().Level() == wire.FeatureLevel })
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	again, at := overTCP(t, "c2", dir, false)
	if again.CaughtUp() || again.state.Read().Level() == wire.FeatureLevel {
		t.Error("c2 has caught up before it heard of a leader")
	}
	if err := lead.Admit(t.Context(), Member{Peer{"c2", at}, false}); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "c2 has caught up", again.CaughtUp)
	if got := again.state.Read().Level(); got != wire.FeatureLevel || !lead.CaughtUp() {
		t.Errorf("c2 has caught up to level %d; the leader: %t", got, lead.CaughtUp())
	}
}

// A follower that received a snapshot reports the replaced entries as missing, and continues with the entries after
// them.
func TestReadApplied_ReportsEntriesReplacedBySnapshotAsMissing(t *testing.T) {
	t.Parallel()
	lead, _ := overTCP(t, "c1", "", true)
	level(t, lead, wire.FeatureLevel)
	for range 20 {
		propose(t, lead)
	}
	conf := lead.raft.ReloadableConfig()
	conf.TrailingLogs = 2
	if err := lead.raft.ReloadConfig(conf); err != nil {
		t.Fatal(err)
	}
	if err := lead.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	if all := readAll(t, lead); !all[0].Missing || all[0].Index < 10 || all[1].Index != all[0].Index+1 || all[1].Missing {
		t.Errorf("the leader has %+v", all)
	}
	fresh, at := overTCP(t, "c2", "", false)
	if err := fresh.Enter(lead.Cluster()); err != nil {
		t.Fatal(err)
	}
	if err := lead.Admit(t.Context(), Member{Peer{"c2", at}, true}); err != nil {
		t.Fatal(err)
	}
	propose(t, lead)
	_, want := lead.LogIndexes()
	poll.Until(t, "c2 has all entries", func() bool { _, applied := fresh.LogIndexes(); return applied >= want })
	poll.Until(t, "the last entry is read", func() bool { all := readAll(t, fresh); return all[len(all)-1].Index >= want })
	all := readAll(t, fresh)
	if !all[0].Missing || all[0].Index < 10 || all[len(all)-1].Command == nil {
		t.Errorf("the follower has %+v", all)
	}
}
