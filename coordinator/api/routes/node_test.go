package routes_test

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestKeepDrained_StoresAKeptDrain(t *testing.T) {
	b := newBench(t)
	b.addWorker("w", 100)
	if err := b.api.KeepDrained(t.Context(), "w"); err != nil {
		t.Fatal(err)
	}
	n, _ := b.state.Read().Node(nil, "w")
	if want := "drained by ann"; n.KeptDrain != want {
		t.Errorf("kept drain = %q, want %q", n.KeptDrain, want)
	}
}

func TestKeepDrained_WaitsUntilTheClusterHasStarted(t *testing.T) {
	b := newStartingBench(t)
	b.addWorker("w", 100)
	if err := b.api.KeepDrained(t.Context(), "w"); err == nil {
		t.Error("the request succeeded, want an error")
	}
	n, _ := b.state.Read().Node(nil, "w")
	if n.Status != wire.NodeReady {
		t.Errorf("status = %q, want %q", n.Status, wire.NodeReady)
	}
}
