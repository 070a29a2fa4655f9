package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// workerCutFrom returns a worker in the session "s" that cannot connect to the peers.
func workerCutFrom(id string, since int64, peers ...string) *wire.Node {
	n := &wire.Node{ID: id, Session: "s", Status: wire.NodeReady}
	for _, peer := range peers {
		n.UnreachablePeers = append(n.UnreachablePeers, wire.UnreachablePeer{Node: peer, Session: "s", Since: since})
	}
	return n
}

func TestBrokenLinks_ListsEachPairOfRunningWorkersOnce(t *testing.T) {
	down := workerCutFrom("b", 7, "a")
	down.Status = wire.NodeDown
	for name, c := range map[string]struct {
		nodes []*wire.Node
		want  []state.BrokenLink
	}{
		"one direction": {
			nodes: []*wire.Node{workerCutFrom("a", 0), workerCutFrom("b", 7, "a")},
			want:  []state.BrokenLink{{From: "b", To: "a", Since: 7}},
		},
		"both directions": {
			nodes: []*wire.Node{workerCutFrom("a", 9, "c", "b"), workerCutFrom("b", 7, "a"), workerCutFrom("c", 0)},
			want:  []state.BrokenLink{{From: "a", To: "b", IsMutual: true, Since: 7}, {From: "a", To: "c", Since: 9}},
		},
		"one end is down":            {nodes: []*wire.Node{workerCutFrom("a", 7, "b"), down}},
		"the peer has a new session": {nodes: []*wire.Node{workerCutFrom("a", 7, "b"), {ID: "b", Session: "new", Status: wire.NodeReady}}},
		"the peer was removed":       {nodes: []*wire.Node{workerCutFrom("a", 7, "b")}},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, state.BrokenLinks(c.nodes)); diff != "" {
				t.Errorf("links (-want +got):\n%s", diff)
			}
		})
	}
}

func TestRegisterNode_DatesUnreachablePeersFromTheirFirstReport(t *testing.T) {
	const first, second = 2_000_000, 3_000_000
	const tick = 10 // each command advances the clock
	for level, want := range map[int][]wire.UnreachablePeer{
		featurelevel.UnreachablePeers - 1: nil,
		featurelevel.UnreachablePeers:     {{Node: "b", Session: "s", Since: first}, {Node: "c", Session: "s", Since: second}},
	} {
		l := newLogAt(t, level)
		l.now = first - tick
		l.must(wire.CmdRegisterNode, wire.RegisterNode{Node: *workerCutFrom("a", 1, "b", "repaired")})
		l.now = second - tick
		l.must(wire.CmdRegisterNode, wire.RegisterNode{Node: *workerCutFrom("a", 1, "b", "c")})
		n, _ := l.s.Read().Node(nil, "a")
		if diff := cmp.Diff(want, n.UnreachablePeers); diff != "" {
			t.Errorf("peers at level %d (-want +got):\n%s", level, diff)
		}
	}
}
