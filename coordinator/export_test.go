package coordinator

import (
	"context"
	"slices"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/service/admission"
	"cohort/coordinator/wire"
)

// Propose commits a command directly. Tests use it for commands that have no API route.
func (n *Node) Propose(ctx context.Context, number wire.Number, body any) (wire.Outcome, error) {
	env, err := state.Envelope(number, body, "test", "")
	if err != nil {
		return wire.Outcome{}, err
	}
	env.Time = time.Now().UnixMilli()
	return n.consensus.Propose(ctx, env)
}

// Knows reports whether the node's Raft configuration lists a coordinator as a voter.
func (n *Node) Knows(voter string) bool {
	voters, err := n.consensus.Voters()
	return err == nil && slices.Contains(voters, voter)
}

// Compact takes a Raft snapshot and removes the log entries before it.
func (n *Node) Compact(ctx context.Context) error {
	return n.consensus.Compact(ctx, n.View().Index())
}

// View returns the node's state.
func (n *Node) View() *state.View { return n.core.State.Read() }

// Admission returns the controller that admits the node's requests.
func (n *Node) Admission() *admission.Controller { return n.admission }

// Diverge applies a command only to this node's state, so that it differs from the other replicas.
func (n *Node) Diverge() error {
	env, err := state.Envelope(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{{ID: "a", Student: "aob", Skill: "1"}}}, "test", "")
	if err != nil {
		return err
	}
	return service.Refusal(n.core.State.Apply(n.core.State.Read().Index(), env))
}

// CurrentThrough returns the log position up to which a version's item sums are complete.
func (n *Node) CurrentThrough(sums *wire.QuestionSums) uint64 { return n.monitor.CurrentThrough(sums) }
