package membership

import (
	"context"
	"errors"
	"time"

	"cohort/coordinator/membership/rejoin"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// Timings for resending a provisional cluster's attempts.
const (
	resendPause   = 200 * time.Millisecond // after a failure
	resendTimeout = 15 * time.Second       // for one request
)

// finishRejoining sends the provisional cluster's attempts to the rejoined cluster until all are acknowledged. It
// finishes the plan once this coordinator is a voter again. Other writes are only logged for the operator.
func (n *Node) finishRejoining(ctx context.Context, p *rejoin.Plan) {
	writes, path, err := p.Writes()
	if err != nil {
		n.Log.Warn("the writes to the provisional cluster cannot be listed", "error", err)
	}
	for _, w := range writes {
		n.Log.Warn("a write to the provisional cluster is missing from this cluster; repeat it if it is still needed",
			"kind", w.Kind, "name", w.Name, "list", path)
	}
	count := 0
	sent := n.retry(ctx, "attempts from the provisional cluster are waiting to be resent", func() (err error) {
		count, err = p.SendAttempts(ctx, n.Cluster(), func(student string, all []wire.Attempt) error {
			return n.resendAttempts(ctx, student, all)
		})
		return err
	})
	if !sent {
		return
	}
	n.Log.Info("attempts from the provisional cluster were resent", "attempts", count)
	n.retry(ctx, "rejoining is not finished", func() error {
		if !n.ownMember().Voter {
			return errNoVote
		}
		return p.Finish()
	})
}

var errNoVote = errors.New("this coordinator is not a voter yet")

// retry calls do until it succeeds. Whenever the error changes, it logs the given message with the error. It returns
// false if ctx ends first.
func (n *Node) retry(ctx context.Context, message string, do func() error) bool {
	for lastLogged := ""; ; {
		err := do()
		if err == nil {
			return true
		}
		if ctx.Err() != nil {
			return false
		}
		if err.Error() != lastLogged {
			lastLogged = err.Error()
			n.Log.Log(ctx, logLevelOf(err), message, "reason", err) //nolint:sloglint // callers pass a constant
		}
		if !sleep.For(ctx, resendPause) {
			return false
		}
	}
}

// resendAttempts sends a student's attempts to the leader until they are acknowledged. If the batch is rejected, each
// attempt is sent separately. An attempt that is still rejected, for example because another attempt has taken its ID,
// remains only in the provisional cluster's directory.
func (n *Node) resendAttempts(ctx context.Context, student string, all []wire.Attempt) error {
	var refused *wire.Error
	n.retry(ctx, "an attempt from the provisional cluster is waiting to be resent", func() error {
		err := n.sendAttempts(ctx, student, all)
		if e, ok := errors.AsType[*wire.Error](err); ok && (e.Code == wire.CodeConflict || e.Code == wire.CodeInvalid) {
			refused = e
			return nil
		}
		return err
	})
	if refused == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	if len(all) == 1 {
		n.Log.Warn("an attempt from the provisional cluster was rejected and remains set aside",
			"id", all[0].ID, "reason", refused)
		return nil
	}
	for _, a := range all {
		if err := n.resendAttempts(ctx, student, []wire.Attempt{a}); err != nil {
			return err
		}
	}
	return nil
}

// sendAttempts sends a student's attempts once, to the leader of this coordinator's cluster only.
func (n *Node) sendAttempts(ctx context.Context, student string, all []wire.Attempt) error {
	id, _ := n.Consensus.Leader()
	addr := n.AddrOf(id)
	if id == "" || addr == "" {
		return &wire.Error{Code: wire.CodeNoLeader, Message: "no leader is known"}
	}
	ctx, cancel := context.WithTimeout(ctx, resendTimeout)
	defer cancel()
	api := n.ClientFor(addr)
	if a := all[0]; rejoin.IsCorrection(&a) {
		_, err := api.CorrectAttempt(ctx, a.Model, student, a)
		return err
	}
	_, err := api.SendAttempts(ctx, all[0].Model, student, all)
	return err
}
