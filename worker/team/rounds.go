package team

import (
	"context"
	"errors"
	"sync"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/worker/collective"
	"cohort/worker/task"
	"cohort/worker/train"
)

// errRoundReplaced ends a member's work in a round that a newer round has replaced.
var errRoundReplaced = errors.New("a newer round has replaced this round")

// Work is the work of a task after it has loaded its data. It may be called again from the start.
type Work func(ctx context.Context, t *Team) (wire.TaskResult, error)

// Together does the work together with the other tasks of an elastic stage, in successive rounds until it succeeds. A task of
// any other stage works alone.
func Together(ctx context.Context, env task.Env, a wire.Assignment, work Work) (wire.TaskResult, error) {
	if a.Stage.Run != jobfile.Elastic {
		return work(ctx, nil)
	}
	t := &Team{maxSize: a.Stage.Tasks}
	var request wire.RoundRequest // its Round is the latest round that this task has taken part in
	for {
		round, err := awaitRound(ctx, env, a.Task, request)
		if err != nil {
			return wire.TaskResult{}, err
		}
		rank := round.Rank(a.Task.ID)
		if rank == 0 {
			env.Logger.Info("round begins", "round", round.Number, "members", len(round.Members), "lost_members", round.Losses)
		}
		result, hasJoined, err := workInRound(ctx, env, round, rank, t, work)
		request = wire.RoundRequest{Round: round.Number, Steps: int(t.plans.Load())}
		lost, isLost := errors.AsType[*collective.PeerLostError](err)
		if isLost && !hasJoined {
			request.Accused = lost.Task
		}
		canContinue := isLost || errors.Is(err, errRoundReplaced) || errors.Is(err, collective.ErrStale)
		if !canContinue || ctx.Err() != nil {
			return result, err
		}
		if isLost {
			env.Logger.Info("round is broken", "round", round.Number, "lost", lost.Task, "error", lost.Err)
		}
	}
}

// Alone does the work without joining a round. A task of an elastic stage returns a *train.RecalledError if it is recalled.
func Alone(ctx context.Context, env task.Env, a wire.Assignment, work Work) (wire.TaskResult, error) {
	if a.Stage.Run != jobfile.Elastic {
		return work(ctx, nil)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() { cancel(awaitRecall(ctx, env.Updates)) })
	result, err := work(ctx, nil)
	if recalled, ok := errors.AsType[*train.RecalledError](context.Cause(ctx)); ok && err != nil {
		return result, recalled
	}
	return result, err
}

// awaitRecall returns a *train.RecalledError as soon as the task is recalled, or the context's error.
func awaitRecall(ctx context.Context, updates *task.Updates) error {
	for {
		_, recalled, changed := updates.Latest()
		if recalled != "" {
			return &train.RecalledError{Reason: recalled}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// awaitRound returns the first round after last.Round that includes the task, and requests one until then. It returns a
// *train.RecalledError if the task is recalled.
func awaitRound(ctx context.Context, env task.Env, own wire.Task, last wire.RoundRequest) (wire.Round, error) {
	defer env.RequestRound(nil)
	for {
		round, recalled, changed := env.Updates.Latest()
		rank := round.Rank(own.ID)
		isMember := rank >= 0 && round.Members[rank].Token == own.Token
		if isMember && round.Number > last.Round {
			return round, nil
		}
		if !isMember && recalled != "" {
			return round, &train.RecalledError{Reason: recalled}
		}
		request := wire.RoundRequest{Round: round.Number}
		if round.Number == last.Round {
			request = last
		}
		env.RequestRound(&request)
		select {
		case <-changed:
		case <-ctx.Done():
			return round, ctx.Err()
		}
	}
}

// workInRound connects to the members of a round, and does the work until it is done or the round ends.
func workInRound(
	ctx context.Context, env task.Env, round wire.Round, rank int, t *Team, work Work,
) (result wire.TaskResult, hasJoined bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel(nil)
	watching.Go(func() {
		if env.Updates.AwaitRoundAfter(ctx, round.Number) {
			cancel(errRoundReplaced)
		}
	})
	t.plans.Store(0)
	group, err := collective.Join(ctx, collective.Config{
		Round: round, Rank: rank, Hub: env.Hub, Dial: env.Dial, Timings: env.Timings, Logger: env.Logger,
	})
	hasJoined = err == nil
	if hasJoined {
		defer group.Close() //nolint:errcheck // it always returns nil
		t.beginRound(group, round.Number, rank)
		watching.Go(func() { t.reportLoss(ctx, env) })
		result, err = work(ctx, t)
	}
	if err != nil && errors.Is(context.Cause(ctx), errRoundReplaced) {
		err = errRoundReplaced
	}
	return result, hasJoined, err
}

// reportLoss requests a new round as soon as a member is lost, even while this member computes. The coordinator would otherwise take
// a busy member for the lost member, and form the next round without it.
func (t *Team) reportLoss(ctx context.Context, env task.Env) {
	select {
	case <-t.group.Failed():
	case <-ctx.Done():
		return
	}
	_, isLoss := errors.AsType[*collective.PeerLostError](t.group.Err())
	if isLoss && ctx.Err() == nil {
		env.RequestRound(&wire.RoundRequest{Round: t.round, Steps: int(t.plans.Load())})
	}
}
