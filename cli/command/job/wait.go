package job

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/coordinator/client"
)

func (p *program) jobWaitCommand() *cli.Command {
	timeout := &cli.DurationFlag{Name: "timeout", Usage: "exit with code 124 after this `DURATION`; 0 waits indefinitely"}
	c := p.Command("wait", "JOB...", "wait for jobs to end and show their progress", session.ClientFlags(timeout), p.jobWait)
	c.Description = `A job that deploys its model ends when the new version serves traffic, and fails if the rollout
fails. JOB may also be a queued run, whose ID "cohort schedule trigger -d" prints.

Several jobs are followed in the given order, and --timeout applies to all of them together. The
command reports every failure, and exits with the code of the first. JSON output has one line per
job that has ended.

Exit codes: 0 the job succeeded, 8 the job failed or was stopped, 124 timed out.`
	return c
}

// lateReadTime limits the time for reading, after --timeout, the jobs that were not followed yet.
const lateReadTime = 5 * time.Second

var errTimeout = errors.New("wait timed out")

func (p *program) jobWait(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	limit := c.Duration("timeout")
	ctx, cancel := withWaitLimit(c.Context, limit, 0)
	defer cancel()
	lateCtx, cancelLate := withWaitLimit(c.Context, limit, lateReadTime)
	defer cancelLate()

	jobs := c.Args().Slice()
	isSeveral := len(jobs) > 1
	if isSeveral {
		jobs = resolveJobs(ctx, api, jobs)
	}
	return p.forEachJob(c.Context, jobs, func(id string) (err error) {
		if isSeveral && p.Format != "json" {
			p.Printf("==> %s\n", id) // neither the progress nor the results name their job
		}
		if isSeveral && hasTimedOut(ctx) {
			err = p.printIfEnded(lateCtx, api, id)
		} else {
			err = p.awaitJob(ctx, api, id)
		}
		if hasTimedOut(ctx) && errors.Is(err, context.DeadlineExceeded) {
			text := fmt.Sprintf("job %s has not ended after %s", id, limit.Round(time.Millisecond))
			return &exitcode.Error{Code: exitcode.Wait, Text: text}
		}
		return err
	})
}

// withWaitLimit returns a context that times out after limit plus extra, or never if limit is not positive.
func withWaitLimit(ctx context.Context, limit, extra time.Duration) (context.Context, context.CancelFunc) {
	if limit <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithDeadlineCause(ctx, time.Now().Add(limit).Add(extra), errTimeout)
}

func hasTimedOut(ctx context.Context) bool { return errors.Is(context.Cause(ctx), errTimeout) }

// resolveJobs replaces names with IDs, because a name could select a newer run by the time the earlier jobs have ended. It keeps
// an argument that it cannot resolve, so that following the job reports the error.
func resolveJobs(ctx context.Context, api *client.Client, jobs []string) []string {
	ids := slices.Clone(jobs)
	for k, job := range jobs {
		j, _, err := api.Job(ctx, job, 0, 0)
		if err == nil {
			ids[k] = j.ID
		} else if session.IsUnreachable(err) {
			break
		}
	}
	return ids
}

// awaitJob follows a job or a queued run to its end, and prints its final state.
func (p *program) awaitJob(ctx context.Context, api *client.Client, id string) error {
	err := submit.AwaitQueuedRun(ctx, p.Session, api, id)
	if err != nil && !session.IsUnreachable(err) { // FollowToEnd waits for an outage to end
		return err
	}
	return submit.FollowToEnd(ctx, p.Session, api, id)
}

// printIfEnded is like awaitJob, but returns context.DeadlineExceeded instead of waiting.
func (p *program) printIfEnded(ctx context.Context, api *client.Client, id string) error {
	schedule, err := submit.FindQueuingSchedule(ctx, api, id)
	if err != nil {
		return err
	}
	if schedule != "" {
		return context.DeadlineExceeded
	}
	j, _, err := api.Job(ctx, id, 0, 0)
	if err != nil {
		return err
	}
	if !j.Status.Final() {
		return context.DeadlineExceeded
	}
	return submit.FollowToEnd(ctx, p.Session, api, j.ID)
}
