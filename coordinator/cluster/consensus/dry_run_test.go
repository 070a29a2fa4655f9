package consensus

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/poll"
)

// orphanedTask is a snapshot with a running task whose stage is missing. Once worker w1 is registered, the command that marks
// it as down panics in the middle of its transaction.
const orphanedTask = `{"version":1}
{"table":"tasks","record":{"id":"j/s/0","job":"j","stage":"s","status":"running","node":"w1","token":1}}
{"end":true,"count":1}
`

// plantPanic loads orphanedTask into every member, and returns the leader.
func (g *group) plantPanic() *Node {
	g.t.Helper()
	for _, n := range g.nodes {
		if err := n.state.Restore(strings.NewReader(orphanedTask)); err != nil {
			g.t.Fatal(err)
		}
	}
	return g.nodes["c1"]
}

func proposeBody(t *testing.T, n *Node, command wire.Number, body any) error {
	t.Helper()
	env, err := state.Envelope(command, body, "test", "")
	if err == nil {
		_, err = n.Propose(t.Context(), env)
	}
	return err
}

func registerWorker(t *testing.T, n *Node) {
	t.Helper()
	if err := proposeBody(t, n, wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{ID: "w1", Session: "s"}}); err != nil {
		t.Error(err)
	}
}

func wantPanicRefused(t *testing.T, n *Node) {
	t.Helper()
	err := proposeBody(t, n, wire.CmdNodeStatus, wire.SetNodeStatus{Node: "w1", Status: wire.NodeDown})
	if e, ok := errors.AsType[*wire.Error](err); !ok || e.Code != wire.CodeInternal || !strings.Contains(e.Message, "node_status") {
		t.Errorf("got %v, want an internal error that names the command", err)
	}
}

func TestPropose_RefusesACommandThatPanics(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		leader := g.plantPanic()
		log := &lines{}
		leader.log = slog.New(slog.NewTextHandler(log, nil))
		registerWorker(t, leader)
		lastIndex := leader.raft.LastIndex()
		hash := leader.state.Read().Hash()

		wantPanicRefused(t, leader)
		if got := leader.raft.LastIndex(); got != lastIndex {
			t.Errorf("the log ends at index %d, want %d", got, lastIndex)
		}
		if leader.state.Read().Hash() != hash || leader.state.Applied()[wire.CmdNodeStatus] != 0 {
			t.Error("the dry run changed the leader's store")
		}
		if !log.has("node_status", "setNodeStatus") {
			t.Error("the leader did not log the command with its stack trace")
		}

		level(t, leader, 2)
		for id, n := range g.nodes {
			poll.Until(t, id+" applies the next command", func() bool { return n.state.Read().Level() == 2 })
		}
	})
}

func TestPropose_DryRunWaitsForUnappliedCommands(t *testing.T) {
	t.Parallel()
	withGroup(t, func(t *testing.T, g *group) {
		leader := g.plantPanic()
		held := make(chan struct{})
		g.held.Store(&held)
		var proposals sync.WaitGroup
		proposals.Go(func() { registerWorker(t, leader) })
		synctest.Wait()
		if _, ok := leader.state.Read().Node(nil, "w1"); ok {
			t.Error("the registration is already applied, want it only in the log")
		}
		proposals.Go(func() { wantPanicRefused(t, leader) })
		synctest.Wait()
		close(held)
		proposals.Wait()
	})
}

func TestReplay_PanicNamesIndexAndCommandButNotBody(t *testing.T) {
	t.Parallel()
	entry := commandEntry(t, 41, wire.CmdFeatureLevel, map[string]any{"level": wire.FeatureLevel + 1, "student": "ada"})
	for name, apply := range map[string]func(*raft.Log){
		"start or recovery": func(l *raft.Log) { (&fsm{state: state.New()}).Apply(l) },
		"salvage":           func(l *raft.Log) { _ = (&Salvage{Replayed: Replayed{State: state.New()}}).apply(l) },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				got := fmt.Sprint(recover())
				if !strings.Contains(got, "index 41, command feature_level") || strings.Contains(got, "ada") {
					t.Errorf("got the panic %q, want the index and the command without its body", got)
				}
			}()
			apply(entry)
		})
	}
}
