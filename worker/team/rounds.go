package team

import (
	"context"
	"errors"
	"sync"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/worker/collective"
	"cohort/worker/rounds"
	"cohort/worker/task"
)

// Work is the work of a task after it has loaded its data. It may be called again from the start.
type Work func(ctx context.Context, t *Team) (wire.TaskResult, error)

// Together does the work together with the other tasks of an elastic stage, in successive rounds until it succeeds. A task of
// any other stage works alone.
func Together(ctx context.Context, env task.Env, a wire.Assignment, work Work) (wire.TaskResult, error) {
	if a.Stage.Run != jobfile.Elastic {
		return work(ctx, nil)
	}
	t := &Team{maxSize: a.Stage.Tasks}
	var result wire.TaskResult
	run := func(ctx context.Context, group *collective.Group, round wire.Round) (err error) {
		rank := round.Rank(a.Task.ID)
		if rank == 0 {
			env.Logger.Info("round begins", "round", round.Number, "members", len(round.Members), "lost_members", round.Losses)
		}
		t.beginRound(group, round.Number, rank)
		result, err = work(ctx, t)
		return err
	}
	member := rounds.NewMember(env, a, rounds.Work{Run: run, Steps: t.plansIn})
	err := member.Run(ctx)
	return result, err
}

// Alone does the work without joining a round. A task of an elastic stage returns a *rounds.RecalledError if it is recalled.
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
	if recalled, ok := errors.AsType[*rounds.RecalledError](context.Cause(ctx)); ok && err != nil {
		return result, recalled
	}
	return result, err
}

// awaitRecall returns a *rounds.RecalledError as soon as the task is recalled, or the context's error.
func awaitRecall(ctx context.Context, updates *task.Updates) error {
	for {
		_, recalled, changed := updates.Latest()
		if recalled != "" {
			return &rounds.RecalledError{Reason: recalled}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
