package consensus

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// Propose may return before Raft has advanced its AppliedIndex. LogIndexes must count the command as applied anyway.
func TestAppliedIndex_IncludesAcknowledgedCommand(t *testing.T) {
	t.Parallel()
	n, _ := overTCP(t, "c1", "", true)
	level(t, n, wire.FeatureLevel)
	for range 200 {
		propose(t, n)
		if last, applied := n.LogIndexes(); applied != last {
			t.Fatalf("entry %d is acknowledged, but only %d is applied", last, applied)
		}
	}
}

// Raft's internal entries count as applied, but not while an earlier command is waiting for the state machine.
func TestAppliedIndex_ExcludesCommandStillBeingApplied(t *testing.T) {
	t.Parallel()
	n, _ := overTCP(t, "c1", "", true)
	level(t, n, wire.FeatureLevel)
	before := n.fsm.applied.Load()
	propose(t, n)
	if err := n.raft.Barrier(0).Error(); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "Raft's own entry is applied", func() bool { last, applied := n.LogIndexes(); return applied == last })
	n.fsm.applied.Store(before) // simulate that the state machine is still applying the command
	if _, applied := n.LogIndexes(); applied != before {
		t.Errorf("entry %d counts as applied, but the state ends at %d", applied, before)
	}
}
