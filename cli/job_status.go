package cli

import (
	"context"
	"errors"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/progress"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) jobStatusCommand() *cli.Command {
	stages := &cli.StringFlag{Name: "stages", Value: "200", Usage: "show at most `N` stages, preferring failed and running stages; \"all\" shows every stage"}
	c := p.command("status", "JOB", "show a job's status, stages and results", clientFlags(stages), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		j, err := api.JobStages(c.Context, c.Args().First(), c.String("stages"))
		if err != nil {
			return err
		}
		if p.format == "json" {
			return p.printJobWithMetrics(c.Context, api, j)
		}
		err = p.printJob(c.Context, api, j)
		p.printDeploymentOf(c.Context, api, j)
		return err
	})
	c.Description = jobHelp
	return c
}

// jobHelp describes the JOB argument in help texts.
const jobHelp = "JOB is a job ID, an ID prefix, a nickname, or a job name. A job name selects its latest run."

// printJobWithMetrics prints a job as JSON, including its training metrics for each epoch. Coordinators of the previous
// release do not provide the metrics.
func (p *program) printJobWithMetrics(ctx context.Context, api *client.Client, j wire.JobView) error {
	m, _, err := api.JobMetrics(ctx, j.ID, 0, 0)
	if reply, ok := errors.AsType[*wire.Error](err); err != nil && (!ok || reply.Code != wire.CodeNotFound) {
		return err
	}
	return p.printJSON(struct {
		wire.JobView
		Metrics []wire.StageMetrics `json:"metrics,omitempty"`
	}{j, m.Stages})
}

// printJob prints a job's status, stages and outcome.
func (p *program) printJob(ctx context.Context, api *client.Client, j wire.JobView) error {
	p.printf("%s  %s  %s\n", j.ID, j.Name, j.Status)
	if j.Reason != "" {
		p.printf("reason: %s\n", oneLine(j.Reason))
	}
	if j.Warning != "" {
		p.printf("warning: %s\n", oneLine(j.Warning))
	}
	if j.Marks.Note != "" {
		p.printf("note: %s\n", oneLine(j.Marks.Note))
	}
	if j.Nickname != "" {
		p.printf("%s, ", starredNickname(j.Nickname, j.Marks))
	}
	p.printf("submitted %s", timeAgo(j.Submitted, time.Now()))
	if j.Ended > 0 {
		p.printf(", took %s", formatDuration(time.Duration(j.Ended-j.Submitted)*time.Millisecond))
	}
	if waited := time.Duration(j.Waited) * time.Millisecond; waited >= time.Second {
		p.printf(": worked %s, waited %s", formatDuration(time.Duration(j.Worked)*time.Millisecond), formatDuration(waited))
	}
	p.printf("\n\n")
	if err := p.printStages(j.Stages); err != nil {
		return err
	}
	if j.LeftOut > 0 {
		p.printf("\n%s; %s are not shown (use --stages all to show them)\n", progress.StageCounts(j), groupDigits(int64(j.LeftOut)))
	}
	if j.IdleNote != "" {
		p.printf("\n%s\n", oneLine(j.IdleNote))
	}
	return p.printJobOutcome(ctx, api, j)
}
