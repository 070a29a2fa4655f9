package routes_test

import (
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestKeepDrained_NeedsAFinishedUpgrade(t *testing.T) {
	for level, want := range map[int]wire.Code{featurelevel.KeptDrains - 1: wire.CodeConflict, featurelevel.KeptDrains: wire.OK} {
		b := newBench(t)
		b.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
		b.addWorker("w", 100)
		got := code(b.api.KeepDrained(t.Context(), "w"))
		if got != want {
			t.Errorf("level %d: code = %q, want %q", level, got, want)
		}
		n, _ := b.state.Read().Node(nil, "w")
		isKept := n.KeptDrain != ""
		wantKept := want == wire.OK
		if isKept != wantKept {
			t.Errorf("level %d: kept = %t, want %t", level, isKept, wantKept)
		}
	}
}
