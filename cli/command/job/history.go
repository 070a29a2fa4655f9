package job

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) jobHistoryCommand() *cli.Command {
	limit := &cli.UintFlag{Name: "limit", Value: 20, Usage: "list at most `N` runs; 0 lists all runs"}
	c := p.Command("history", "NAME|JOB", "list all runs of a job, newest first", session.ClientFlags(limit), p.jobHistory)
	c.Description = `The AT column is the run's scheduled time, or its submission time if it was not scheduled. The
REUSED column lists the stages that reused an earlier result because their inputs had not
changed.`
	return c
}

func (p *program) jobHistory(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	name := c.Args().First()
	runs, err := runsOf(c.Context, api, name, int(c.Uint("limit")))
	if err != nil {
		return err
	}
	now := time.Now()
	idOf := func(j wire.JobView) string { return j.ID }
	return session.PrintList(p.Session, runs, idOf, "JOB | AT | STATUS | TOOK | RAN | REUSED | AUC | REASON", func(j wire.JobView) []string {
		ran, reused := startedAndReusedStages(j)
		return []string{
			j.ID, scheduledAt(j), string(j.Status), runDuration(j, now), humanize.ValueOrDash(strings.Join(ran, ",")),
			humanize.ValueOrDash(strings.Join(reused, ",")),
			bestAUC(j), describeRun(j.Reason, j.ResultNote),
		}
	})
}

// runsOf returns the runs with the given name. If name is a job ID instead, it returns the runs that share that job's
// name.
func runsOf(ctx context.Context, api *client.Client, name string, limit int) ([]wire.JobView, error) {
	runs, err := api.History(ctx, name, limit)
	if err != nil || len(runs) > 0 {
		return runs, err
	}
	j, _, err := api.Job(ctx, name, 0, 0)
	if reply, ok := errors.AsType[*wire.Error](err); ok && reply.Code == wire.CodeNotFound {
		return nil, &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("no job has the name or ID %q", name)}
	}
	if err != nil {
		return nil, err
	}
	return api.History(ctx, j.Name, limit)
}

// startedAndReusedStages returns the names of the stages that started, and of the stages that reused an earlier result.
func startedAndReusedStages(j wire.JobView) (ran, reused []string) {
	for _, s := range j.Stages {
		switch {
		case s.Reused != "":
			reused = append(reused, s.Name)
		case s.Started > 0:
			ran = append(ran, s.Name)
		}
	}
	return ran, reused
}

func scheduledAt(j wire.JobView) string {
	at := j.At
	if at == 0 {
		at = j.Submitted
	}
	return humanize.FormatMinute(at)
}

// runDuration formats the time from a run's submission to its end, or to now if it has not ended.
func runDuration(j wire.JobView, now time.Time) string {
	end := now
	if j.Ended > 0 {
		end = time.UnixMilli(j.Ended)
	}
	return humanize.FormatDuration(end.Sub(time.UnixMilli(j.Submitted)))
}

// bestAUC formats the job's test AUC or, before the test, its validation AUC so far.
func bestAUC(j wire.JobView) string {
	if j.TestAUC != 0 {
		return humanize.FourDigits(j.TestAUC)
	}
	if j.Result.Summary().Test != nil { // the job has kept an earlier model
		return "-"
	}
	return aucOf(j)
}
