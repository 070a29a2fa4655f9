package consensus

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/panics"
)

// needsDryRun reports whether a command is tried on a copy of the state before it is proposed. A committed command that
// panics would crash every coordinator at every start, so the dry run is the default. Frequent commands are exempt, because
// a dry run doubles a command's work on the leader and prevents batching.
func needsDryRun(command wire.Number) bool {
	switch command {
	case wire.CmdAppendAttempts, wire.CmdSealAttempts, wire.CmdPutQuestions, wire.CmdPutAudit,
		wire.CmdAppendJournal, wire.CmdEditJournal, wire.CmdSealJournal:
		return false // follows the rate of API requests
	case wire.CmdRegisterNode, wire.CmdAssign, wire.CmdTaskReady, wire.CmdTaskResult, wire.CmdReleaseTasks, wire.CmdRecallTasks,
		wire.CmdPutPlan, wire.CmdPutCheckpoint, wire.CmdPutEpochs, wire.CmdPutUsage, wire.CmdFormRound:
		return false // follows the number of workers and tasks
	default:
		return true
	}
}

// commitAfterDryRun commits a command unless its dry run panics. Such commands take turns, so each dry run sees the effects
// of the earlier commands. Exempt commands never wait, and may be committed between a dry run and its command.
func (n *Node) commitAfterDryRun(ctx context.Context, env wire.Envelope) (wire.Outcome, error) {
	select {
	case n.dryRunTurn <- struct{}{}:
	case <-n.operations.interruption():
		return wire.Outcome{}, ErrNotLeader
	case <-ctx.Done():
		return wire.Outcome{}, ctx.Err()
	}
	defer func() { <-n.dryRunTurn }()

	if n.hasUnappliedCommands() {
		if err := n.Barrier(ctx); err != nil {
			return wire.Outcome{}, err
		}
	}
	if err := n.dryRun(ctx, env); err != nil {
		return wire.Outcome{}, err
	}
	return n.commit(ctx, env)
}

// hasUnappliedCommands reports whether the log may have commands that the state lacks. It saves the disk write of a
// barrier on a quiet cluster.
func (n *Node) hasUnappliedCommands() bool {
	applied := n.state.Read().Index()
	for index := n.raft.LastIndex(); index > applied; index-- {
		var entry raft.Log
		if err := n.logs.GetLog(index, &entry); err != nil || entry.Type == raft.LogCommand {
			return true
		}
	}
	return false
}

// dryRun applies a command to a copy of the state, and returns an error if it panics. A refusal is not an error here,
// because the request table and the audit trail must record it.
func (n *Node) dryRun(ctx context.Context, env wire.Envelope) error {
	name := env.Number.Name()
	ctx = panics.WithReporter(ctx, func(e *panics.Error) {
		n.log.Error("a command panicked in its dry run and was refused", "command", name, "panic", e.Value, "stack", string(e.Stack))
	})
	err := panics.Catch(ctx, func() error {
		n.state.DryRun(env)
		return nil
	})
	if err == nil {
		return nil
	}
	return &wire.Error{
		Code: wire.CodeInternal,
		Message: fmt.Sprintf("the command %s was refused and changed nothing, because it would crash the coordinators: "+
			"report this bug with the stack trace from the log of coordinator %s", name, n.id),
	}
}
