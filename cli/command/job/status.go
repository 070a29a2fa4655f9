package job

import (
	"context"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/progress"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) jobStatusCommand() *cli.Command {
	stages := &cli.StringFlag{Name: "stages", Value: "200", Usage: "show at most `N` stages, preferring failed and running stages; \"all\" shows every stage"}
	c := p.Command("status", "JOB", "show a job's status, stages and results", session.ClientFlags(stages), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		j, err := api.JobStages(c.Context, c.Args().First(), c.String("stages"))
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.printJobWithMetrics(c.Context, api, j)
		}
		err = p.printJob(c.Context, api, j)
		report.PrintDeploymentOf(c.Context, p.Session, api, j)
		return err
	})
	c.Description = jobHelp
	return c
}

// jobHelp describes the JOB argument in help texts.
const jobHelp = "JOB is a job ID, an ID prefix, a nickname, or a job name. A job name selects its latest run."

// printJobWithMetrics prints a job as JSON, including its training metrics for each epoch.
func (p *program) printJobWithMetrics(ctx context.Context, api *client.Client, j wire.JobView) error {
	m, _, err := api.JobMetrics(ctx, j.ID, 0, 0)
	if err != nil {
		return err
	}
	return p.PrintJSON(struct {
		wire.JobView
		Metrics []wire.StageMetrics `json:"metrics,omitempty"`
	}{j, m.Stages})
}

// printJob prints a job's status, stages and outcome.
func (p *program) printJob(ctx context.Context, api *client.Client, j wire.JobView) error {
	p.Printf("%s  %s  %s\n", j.ID, j.Name, j.Status)
	if j.Reason != "" {
		p.Printf("reason: %s\n", humanize.OneLine(j.Reason))
	}
	if j.Warning != "" {
		p.Printf("warning: %s\n", humanize.OneLine(j.Warning))
	}
	if j.Marks.Note != "" {
		p.Printf("note: %s\n", humanize.OneLine(j.Marks.Note))
	}
	if j.Nickname != "" {
		p.Printf("%s, ", starredNickname(j.Nickname, j.Marks))
	}
	p.Printf("submitted %s", humanize.TimeAgo(j.Submitted, time.Now()))
	if j.Owner != "" {
		p.Printf(" by %s", humanize.OneLine(j.Owner))
	}
	if j.Pool != "" {
		p.Printf(" to the pool %s", j.Pool)
	}
	if j.Ended > 0 {
		p.Printf(", took %s", humanize.FormatDuration(time.Duration(j.Ended-j.Submitted)*time.Millisecond))
	}
	if waited := time.Duration(j.Waited) * time.Millisecond; waited >= time.Second {
		p.Printf(": worked %s, waited %s", humanize.FormatDuration(time.Duration(j.Worked)*time.Millisecond), humanize.FormatDuration(waited))
	}
	p.Printf("\n\n")
	if err := p.printStages(j.Stages); err != nil {
		return err
	}
	if j.LeftOut > 0 {
		p.Printf("\n%s; %s are not shown (use --stages all to show them)\n", progress.StageCounts(j), humanize.GroupDigits(int64(j.LeftOut)))
	}
	if j.IdleNote != "" {
		p.Printf("\n%s\n", humanize.OneLine(j.IdleNote))
	}
	return report.PrintJobOutcome(ctx, p.Session, api, j)
}
