package alert

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestFindBrokenLinks_NamesBothWorkers(t *testing.T) {
	t.Parallel()
	worker := func(id string, unreachable ...string) *wire.Node {
		n := &wire.Node{ID: id, Session: "s", Status: wire.NodeReady}
		for _, peer := range unreachable {
			n.UnreachablePeers = append(n.UnreachablePeers, wire.UnreachablePeer{Node: peer, Session: "s"})
		}
		return n
	}
	got := map[string]string{}
	nodes := []*wire.Node{worker("w1", "w2"), worker("w2", "w1"), worker("w3", "w1")}
	findBrokenLinks(nodes, func(_ string, p problem) { got[p.key] = p.text })
	want := map[string]string{
		"w1 w2": "workers w1 and w2 cannot connect to each other",
		"w1 w3": "worker w3 cannot connect to worker w1",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("problems (-want +got):\n%s", d)
	}
}
