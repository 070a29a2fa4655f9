package doctor

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestCheckWorkers_WarnsOfUnreachableAddresses(t *testing.T) {
	t.Parallel()
	want := Finding{"workers", "warn", "w2 is hidden; " + wire.UnreachableAdvice}
	if got := checkWorkers([]wire.NodeView{{}, {Unreachable: []string{"w2 is hidden"}}}); len(got) != 1 || got[0] != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCheckWorkers_WarnsOfSuspensions(t *testing.T) {
	t.Parallel()
	n := wire.Node{ID: "w2", Status: wire.NodeReady, GPUs: []wire.GPU{{}, {Fault: "it cannot be opened"}}}
	n.Health.Suspension = &wire.Suspension{NodeFault: wire.NodeFault{Evidence: wire.EvidenceCheck, Reason: "its disk is full"}}
	want := Finding{"workers", "warn", "worker w2 is suspended: its disk is full; GPU 1 of worker w2 is suspended: it cannot be opened"}
	if got := checkWorkers([]wire.NodeView{{Node: n}}); len(got) != 1 || got[0] != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCheckWorkers_FailsOnlyIfAllAreDown(t *testing.T) {
	t.Parallel()
	for status, want := range map[wire.NodeStatus]string{wire.NodeDown: "bad", wire.NodeReady: "ok"} {
		nodes := []wire.NodeView{{Node: wire.Node{Status: wire.NodeDown}}, {Node: wire.Node{Status: status}}}
		if got := checkWorkers(nodes)[0].Status; got != want {
			t.Errorf("the second worker is %s: got %s, want %s", status, got, want)
		}
	}
}

func TestCheckWorkers_WarnsOfASharedID(t *testing.T) {
	t.Parallel()
	shared := wire.NodeView{Node: wire.Node{ID: "w1"}, SharedBy: []string{"a:1", "b:1"}}

	got := checkWorkers([]wire.NodeView{shared})

	want := Finding{"workers", "warn", "several workers have the same id w1, at a:1 and b:1: " + wire.SharedIDAdvice}
	if len(got) != 1 || got[0] != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCheckWorkers_WarnsIfEveryWorkerHasAPool(t *testing.T) {
	t.Parallel()
	pooled := wire.NodeView{Node: wire.Node{Status: wire.NodeReady, Pool: "research"}}
	for name, c := range map[string]struct {
		second wire.Node
		want   string
	}{
		"another pool":      {wire.Node{Status: wire.NodeReady, Pool: "gpu"}, "warn"},
		"no pool":           {wire.Node{Status: wire.NodeReady}, "ok"},
		"no pool, but down": {wire.Node{Status: wire.NodeDown}, "warn"},
	} {
		t.Run(name, func(t *testing.T) {
			got := checkWorkers([]wire.NodeView{pooled, {Node: c.second}})[0]
			if got.Status != c.want {
				t.Errorf("got %v, want the status %s", got, c.want)
			}
		})
	}
}
