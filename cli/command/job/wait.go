package job

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/cli/submit"
)

func (p *program) jobWaitCommand() *cli.Command {
	timeout := &cli.DurationFlag{Name: "timeout", Usage: "exit with code 124 after this `DURATION`; 0 waits indefinitely"}
	c := p.Command("wait", "JOB", "wait for a job to end and show its progress", session.ClientFlags(timeout), p.jobWait)
	c.Description = `A job that deploys its model ends when the new version serves traffic, and fails if the rollout
fails. JOB may also be a queued run, whose ID "cohort schedule trigger -d" prints.

Exit codes: 0 the job succeeded, 8 the job failed or was stopped, 124 timed out.`
	return c
}

var errTimeout = errors.New("wait timed out")

func (p *program) jobWait(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	ctx := c.Context
	id := c.Args().First()
	limit := c.Duration("timeout")
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, limit, errTimeout)
		defer cancel()
	}
	err = submit.AwaitQueuedRun(ctx, p.Session, api, id)
	if err == nil || session.IsUnreachable(err) { // FollowToEnd waits for an outage to end
		err = submit.FollowToEnd(ctx, p.Session, api, id)
	}
	if errors.Is(context.Cause(ctx), errTimeout) && errors.Is(err, context.DeadlineExceeded) {
		return &exitcode.Error{Code: exitcode.Wait, Text: fmt.Sprintf("job %s has not ended after %s", id, limit.Round(time.Millisecond))}
	}
	return err
}
