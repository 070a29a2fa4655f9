package systemtest

import (
	"context"
	"slices"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service"
	"cohort/coordinator/wire"
)

// proposeCommand commits a command through the leader's Raft member. Tests use it for commands that have no API route.
func proposeCommand(ctx context.Context, leader *coordinator.Node, number wire.Number, body any) (wire.Outcome, error) {
	env, err := state.Envelope(number, body, "test", "")
	if err != nil {
		return wire.Outcome{}, err
	}
	env.Time = time.Now().UnixMilli()
	return leader.Consensus().Propose(ctx, env)
}

// knowsVoter reports whether a node's Raft configuration lists a coordinator as a voter.
func knowsVoter(n *coordinator.Node, id string) bool {
	voters, err := n.Consensus().Voters()
	return err == nil && slices.Contains(voters, id)
}

// compactLog takes a Raft snapshot on a node, and removes the log entries before the snapshot.
func compactLog(ctx context.Context, n *coordinator.Node) error {
	return n.Consensus().Compact(ctx, n.State().Read().Index())
}

// divergeState applies an uncommitted command to one node's state, so that the state differs from the other replicas.
func divergeState(n *coordinator.Node) error {
	attempt := wire.Attempt{ID: "a", Student: "aob", Skill: "1"}
	env, err := state.Envelope(wire.CmdAppendAttempts, wire.AppendAttempts{Attempts: []wire.Attempt{attempt}}, "test", "")
	if err != nil {
		return err
	}
	outcome := n.State().Apply(n.State().Read().Index(), env)
	return service.Refusal(outcome)
}
