package retention

import (
	"context"
	"slices"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// deletion lists the records that one pass deletes.
type deletion struct {
	expired []wire.DeletedJob
	surplus surplus
}

// planDeletion returns the records that the rules and the pipelines' limits delete now, and the state without them. Only
// Apply knows which surplus records are still needed, so planDeletion tries the command on a copy of the state.
func (s *Service) planDeletion(now time.Time) (d deletion, after *state.View, err error) {
	v := s.State.Read()
	d = deletion{expired: Expired(v, s.Rules, now), surplus: findSurplus(v, s.Rules.Grace, now)}
	c := commandOf(d.expired)
	c.Surplus = d.surplus.command(d.surplus.versions, d.surplus.jobs).Surplus
	env, err := state.Envelope(wire.CmdDeleteJobs, c, "", "")
	if err != nil {
		return d, nil, err
	}
	env.Time = s.Now().UnixMilli()
	after, _ = s.State.DryRun(env)
	d.surplus.omitSurvivors(after)
	d.surplus.omitJobs(d.expired)
	return d, after, nil
}

// deleteRecords commits the result of planDeletion, and returns the deleted records.
func (s *Service) deleteRecords(ctx context.Context, actor string, now time.Time) (deletion, error) {
	d, _, err := s.planDeletion(now)
	if err != nil {
		return d, err
	}
	for _, c := range d.surplus.commands() {
		if _, err := s.CommitAs(ctx, actor, wire.CmdDeleteJobs, c); err != nil {
			return d, err
		}
		s.Log.Info("register.keep was applied", "versions", len(c.Surplus.Versions), "jobs", len(c.Surplus.Jobs))
	}
	d.surplus.omitSurvivors(s.State.Read())
	return d, s.deleteJobs(ctx, actor, d.expired, now)
}

// deleteJobs commits the deletion of jobs. The command skips any job that has become needed in the meantime.
//
// If a clock that was behind has been corrected since the last command, deleteJobs commits even an empty list. Jobs that
// ended while the clock was behind begin to age only with the next command, which an idle cluster would never commit.
func (s *Service) deleteJobs(ctx context.Context, actor string, jobs []wire.DeletedJob, now time.Time) error {
	if len(jobs) == 0 && s.State.Read().ClockHasRecovered(now.UnixMilli()) {
		_, err := s.CommitAs(ctx, actor, wire.CmdDeleteJobs, commandOf(nil))
		return err
	}
	for page := range slices.Chunk(jobs, wire.MostDeleted) {
		if _, err := s.CommitAs(ctx, actor, wire.CmdDeleteJobs, commandOf(page)); err != nil {
			return err
		}
		s.Log.Info("old jobs were deleted", "jobs", len(page))
	}
	return nil
}

func commandOf(jobs []wire.DeletedJob) wire.DeleteJobs {
	c := wire.DeleteJobs{ByRule: true, Reason: "retention"}
	for _, j := range jobs {
		c.Jobs = append(c.Jobs, j.ID)
	}
	return c
}
