package consensus

import (
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/support/poll"
)

func TestOutdatedLevel_AcceptsOnlyTheMigration(t *testing.T) {
	dir := t.TempDir()
	n := alone(t, dir, state.New())
	defer func() { _ = n.Close() }() // the directory is temporary
	propose := func(number wire.Number, body any) error {
		env, err := state.Envelope(number, body, "test", "")
		if err == nil {
			_, err = n.Propose(t.Context(), env)
		}
		return err
	}
	for _, level := range []int{featurelevel.Oldest - 1, featurelevel.Newest} {
		if err := propose(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level}); err != nil {
			t.Fatalf("raise the level to %d: %v", level, err)
		}
		isMigrated := level == featurelevel.Newest
		if !isMigrated { // a new node may already have caught up, so open the old data as an upgraded node does
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}
			n = alone(t, dir, state.New())
			poll.Until(t, "the log is replayed", func() bool { return n.state.Read().Level() == level })
		}
		err := propose(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w1", Session: "s"}})
		if got := err == nil; got != isMigrated {
			t.Errorf("error of a command at level %d = %v, want it accepted: %t", level, err, isMigrated)
		}
		if got := n.CaughtUp(); got != isMigrated {
			t.Errorf("CaughtUp() at level %d = %t, want %t", level, got, isMigrated)
		}
	}
}
