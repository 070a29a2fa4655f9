package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// moving is a cluster that serves one version with two replicas. Its leader calls MoveReplicas every second.
type moving struct {
	*cluster
	moves       placement.Moves
	unreachable map[string]bool
	slow        map[string]bool
	loading     bool // if true, new replicas do not become ready
	commands    int  // number of commands from MoveReplicas so far
	fewest      int  // minimum number of ready replicas since the rollout
}

// deployTo deploys a version to a cluster with the nodes n1 and n2. Only the named nodes are up.
func deployTo(t *testing.T, nodes ...string) (*moving, *schedulertest.Traffic) {
	t.Helper()
	h := schedulertest.NewTraffic(t, 1)
	for _, n := range []string{"n1", "n2"} {
		if !slices.Contains(nodes, n) {
			h.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: n, Status: wire.NodeDown})
		}
	}
	h.Start(1, jobfile.DefaultDeploy())
	h.Pass(2 * time.Second)
	if h.Deployment().Status != wire.Live {
		t.Fatalf("not live: %+v", h.Deployment())
	}
	return &moving{cluster: &cluster{h.Cluster}, unreachable: map[string]bool{}, fewest: 2}, h
}

// on returns how many replicas run on each node, such as "n1 2".
func (m *moving) on() string {
	var parts []string
	for _, n := range m.Store.Read().Nodes(nil) {
		if k := len(m.Store.Read().TasksOf(nil, n.ID)); k > 0 {
			parts = append(parts, fmt.Sprint(n.ID, " ", k))
		}
	}
	return strings.Join(parts, ", ")
}

// pass advances the time in steps of a second.
func (m *moving) pass(h *schedulertest.Traffic, d time.Duration) {
	m.T.Helper()
	for end := m.Now + d.Milliseconds(); m.Now < end; m.Now += 1000 {
		var decisions []scheduler.Decision
		faults := placement.ReplicaFaults{Unreachable: m.unreachable, Slow: m.slow}
		decisions, _, m.moves = placement.MoveReplicas(m.Store.Read(), m.Now, faults, m.moves)
		for _, d := range decisions {
			m.Must(d.Number, d.Body)
			m.commands++
		}
		m.Decide()
		if !m.loading {
			h.Ready()
		}
		m.fewest = min(m.fewest, len(m.Store.Read().Replicas(schedulertest.Rasch)[1]))
	}
}

func (m *moving) wants(when, want string) {
	m.T.Helper()
	if got := m.on(); got != want {
		m.T.Errorf("%s: replicas are on %q, want %q", when, got, want)
	}
}

func TestMoveReplicas_RebalancesOntoNewNode(t *testing.T) {
	m, h := deployTo(t, "n1")
	m.pass(h, time.Minute)
	m.wants("with one node", "n1 2")
	m.Node("n2", 4)
	m.pass(h, 4*time.Second)
	m.wants("a node that has just come", "n1 2")
	m.loading = true
	m.pass(h, time.Minute)
	m.wants("while the new one loads", "n1 2, n2 1")
	m.loading = false
	m.pass(h, 5*time.Second)
	m.wants("afterwards", "n1 1, n2 1")
	moves := m.commands
	m.Node("n3", 4)
	m.pass(h, time.Hour)
	m.wants("with a third node", "n1 1, n2 1")
	if m.commands != moves || moves != 2 || m.fewest != 2 {
		t.Errorf("%d commands, then %d; at least %d replicas were ready", moves, m.commands, m.fewest)
	}
}

// A flapping worker must wait longer after each return before it gets a replica again.
func TestMoveReplicas_BacksOffFromFlappingNode(t *testing.T) {
	m, h := deployTo(t, "n1", "n2")
	given := 0
	const flaps = 60
	for k := range flaps {
		m.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "n2", Status: wire.NodeDown})
		m.pass(h, 5*time.Second)
		m.wants("without n2", "n1 2")
		m.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
			ID: "n2", Session: fmt.Sprint(k), Resources: wire.Resources{Cores: 4, MemoryMB: 1000}, Stages: stagekind.Versions(),
		}})
		m.pass(h, time.Minute)
		if m.on() != "n1 2" {
			given++
		}
	}
	if given == 0 || given > 5 {
		t.Errorf("a node that stays for a minute was given a replica %d of %d times, want 1 to 5", given, flaps)
	}
	m.pass(h, 15*time.Minute)
	m.wants("once it stays", "n1 1, n2 1")
}

func TestMoveReplicas_MovesReplicasOffDrainingNode(t *testing.T) {
	m, h := deployTo(t, "n1")
	drain := func(node string) {
		m.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: node, Status: wire.NodeDraining, Reason: "drained by ann"})
	}
	reason := func(node string) string {
		n, _ := m.Store.Read().Node(nil, node)
		return explain.DrainReason(m.Store.Read(), nil, n)
	}
	drain("n1")
	m.pass(h, time.Minute)
	m.wants("with nowhere to go", "n1 2")
	if got := reason("n1"); !strings.HasPrefix(got, "drained by ann; replicas serve on until other workers can take them: ") {
		t.Errorf("the node says %q", got)
	}
	m.Node("n2", 4)
	m.loading = true
	m.pass(h, time.Minute)
	m.wants("while the first one loads", "n1 2, n2 1")
	m.loading = false
	m.pass(h, 10*time.Second)
	m.wants("afterwards", "n2 2")
	if got := reason("n1"); got != "drained by ann" || m.fewest != 2 {
		t.Errorf("the empty node says %q; at least %d replicas were ready, want 2", got, m.fewest)
	}
}

// If the only node with replicas is unreachable, a replacement starts immediately, without waiting for the node's lease
// to expire.
func TestMoveReplicas_ReplacesUnreachableReplicasImmediately(t *testing.T) {
	m, h := deployTo(t, "n1")
	m.Node("n2", 4)
	for _, addr := range m.Store.Read().Replicas(schedulertest.Rasch)[1] {
		m.unreachable[addr] = true
		if len(m.unreachable) == 1 {
			m.pass(h, 2*time.Second)
			m.wants("while one answers", "n1 2")
		}
	}
	m.pass(h, time.Second)
	m.wants("at once", "n1 2, n2 1")
	m.pass(h, time.Second)
	m.wants("as soon as it serves", "n1 1, n2 1")
}
