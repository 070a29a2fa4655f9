package cli

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func detachFlag() cli.Flag {
	return &cli.BoolFlag{Name: "detach", Aliases: []string{"d"}, Usage: "exit without waiting for the job"}
}

func (p *program) tuneExtendCommand() *cli.Command {
	flags := clientFlags(&cli.UintFlag{Name: "trials", Usage: "extend the study to `N` trials in total; N must exceed the current number of trials"}, detachFlag())
	c := p.command("extend", "JOB", "add trials to a study by running its job again", flags, p.tuneExtend)
	c.Description = "Submits a new job from the same job file. Existing trials are not run again; their results are reused."
	return c
}

func (p *program) tuneExtend(c *cli.Context) error {
	api, err := p.client(c)
	if err != nil {
		return err
	}
	old := c.Args().First()
	s, err := api.Study(c.Context, old)
	if err != nil {
		return err
	}
	n := int(c.Uint("trials"))
	if n <= s.Trials {
		return usagef("--trials %d is too low: the study of job %s already has %d trials", n, old, s.Trials)
	}
	j, _, err := api.Job(c.Context, old, 0, 0)
	if err != nil {
		return err
	}
	spec, err := jobfile.ParseSpec("job file of "+old, []byte(j.Spec), fmt.Sprintf("tune.trials=%d", n))
	if err != nil {
		return err
	}
	text, err := spec.Text()
	if err != nil {
		return err
	}
	r, err := api.SubmitJob(c.Context, wire.SubmitRequest{Spec: text, KeepDeployment: true, Extends: s.Job})
	if err != nil {
		return err
	}
	p.suggestCommands(c, r.ID)
	if c.Bool("detach") {
		return p.printID(r)
	}
	err = p.followToEnd(c.Context, api, r.ID)
	return p.reportReused(c, api, r.ID, err)
}

// reportReused prints how many trials of an extended study were reused. It returns err unchanged.
func (p *program) reportReused(c *cli.Context, api *client.Client, id string, err error) error {
	if c.Err() != nil {
		return err
	}
	s, failed := api.Study(c.Context, id)
	if failed != nil {
		return err
	}
	taken := 0
	for _, t := range s.Table {
		if t.Reused != "" {
			taken++
		}
	}
	p.inform("%d of %d trials were reused", taken, len(s.Table))
	return err
}

func (p *program) printID(r wire.SubmitReply) error {
	if p.format == "json" {
		return p.printJSON(r)
	}
	p.printf("%s\n", r.ID)
	return nil
}

func (p *program) tuneResumeCommand() *cli.Command {
	c := p.command("resume", "JOB", "resume an interrupted study", clientFlags(detachFlag()), p.tuneResume)
	c.Description = `Works like "cohort job retry". Finished trials keep their results, and interrupted trials resume
from their last checkpoint.`
	return c
}

func (p *program) tuneResume(c *cli.Context) error {
	s, err := p.study(c)
	if err != nil {
		return err
	}
	api, err := p.client(c)
	if err != nil {
		return err
	}
	r, err := api.Retry(c.Context, s.Job, wire.RetryRequest{})
	if err != nil {
		return err
	}
	if c.Bool("detach") {
		return p.printID(r)
	}
	return p.followToEnd(c.Context, api, r.ID)
}
