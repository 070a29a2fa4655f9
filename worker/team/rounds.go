package team

import (
	"context"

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
