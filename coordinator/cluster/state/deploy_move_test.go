package state_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func (l *log) replicas(version int) []*wire.Task {
	return l.s.Read().Tasks(nil, fmt.Sprint("serve", version), state.ServeStage)
}

func moveTo(k wire.Task, node string) wire.MoveReplica {
	return wire.MoveReplica{Replica: wire.TokenOf{Task: k.ID, Token: k.Token}, Node: node, Session: "s-" + node}
}

func TestMoveReplica_KeepsServingDuringMove(t *testing.T) {
	l := deployed(t)
	l.node("b", "s-b", 4)
	l.start(1)
	id, token := l.serve(1)
	l.move(all(1)...)
	old := l.task(id)
	l.declined(wire.CmdMoveReplica, moveTo(old, "a"), wire.CodeInvalid, "is already on node a")
	l.declined(wire.CmdMoveReplica, moveTo(old, "c"), wire.CodeConflict, "node c is not ready")
	if n := len(l.replicas(1)); n != 2 {
		t.Fatalf("a refused move left %d tasks, want 2", n)
	}
	moved := l.must(wire.CmdMoveReplica, moveTo(old, "b"))
	next := l.task(moved.ID)
	if next.Node != "b" || next.Replaces != id || next.Status != wire.Running || l.task(id).Node != "a" {
		t.Errorf("the new replica is %+v, the old one %+v", next, l.task(id))
	}
	l.declined(wire.CmdMoveReplica, moveTo(old, "b"), wire.CodeConflict, "is already being moved")
	l.declined(wire.CmdMoveReplica, moveTo(next, "a"), wire.CodeConflict, "cannot be moved until it has replaced")
	l.must(wire.CmdTaskReady, wire.TaskReady{Task: next.ID, Token: next.Token, Addr: "b:1"})
	d := l.deployment()
	row := explain.DeploymentView(l.s.Read(), nil, &d).Versions[0]
	if row.Wanted != 2 || row.Ready != 1 || len(row.Addrs) != 2 {
		t.Errorf("while both serve: %+v", row)
	}
	l.must(wire.CmdReleaseTasks, wire.ReleaseTasks{Tasks: []wire.TokenOf{{Task: id, Token: token}}, Cause: wire.CauseDrain})
	if _, there := l.s.Read().Task(nil, id); there || len(l.replicas(1)) != 2 || l.task(next.ID).Replaces != "" {
		t.Errorf("after the move: %+v", l.replicas(1))
	}
	back := l.must(wire.CmdMoveReplica, moveTo(l.task(next.ID), "a"))
	if back.ID != id {
		t.Errorf("the next one is %s, want the free index of %s", back.ID, id)
	}
}

// Property: however replicas move, fail and lose their nodes, the number of wanted replicas stays the same, and every
// extra task is the successor of a running replica.
func TestMoveReplica_PreservesReplicaCount(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		l := newLog(t)
		l.node("a", "s-a", 4)
		l.node("b", "s-b", 4)
		l.submit("serve1", serveStages(2)...)
		for range rapid.IntRange(1, 40).Draw(rt, "commands") {
			tasks := l.replicas(1)
			k := *rapid.SampledFrom(tasks).Draw(rt, "task")
			node := rapid.SampledFrom([]string{"a", "b"}).Draw(rt, "node")
			held := wire.TokenOf{Task: k.ID, Token: k.Token}
			switch rapid.IntRange(0, 5).Draw(rt, "command") {
			case 0:
				l.apply(wire.CmdAssign, wire.Assign{Placements: []wire.Placement{on(k.ID, node)}})
			case 1:
				l.apply(wire.CmdMoveReplica, moveTo(k, node))
			case 2:
				l.apply(wire.CmdReleaseTasks, wire.ReleaseTasks{Tasks: []wire.TokenOf{held}, Cause: wire.CauseDrain})
			case 3:
				l.apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Error: "no memory", Cause: wire.CauseTask})
			case 4:
				l.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: node, Status: wire.NodeDown})
				l.node(node, "s-"+node, 4)
			case 5:
				l.apply(wire.CmdTaskReady, wire.TaskReady{Task: k.ID, Token: k.Token, Addr: "x:1"})
			}
			tasks = l.replicas(1)
			if n := len(state.WantedReplicas(tasks)); n != 2 {
				rt.Fatalf("%d replicas, want 2: %+v", n, tasks)
			}
			for _, k := range tasks {
				if k.Replaces != "" && !slices.ContainsFunc(tasks, func(o *wire.Task) bool { return o.ID == k.Replaces && o.Status == wire.Running }) {
					rt.Fatalf("replica %s takes the place of %s, which does not run", k.ID, k.Replaces)
				}
			}
		}
		again := state.New()
		if err := again.Restore(strings.NewReader(snapshotOf(rt, l.s))); err != nil || again.Read().Hash() != l.s.Read().Hash() {
			rt.Fatalf("restored: %v", err)
		}
	})
}
