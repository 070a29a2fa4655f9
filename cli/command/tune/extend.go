package tune

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/cli/submit"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

func (p *program) tuneExtendCommand() *cli.Command {
	flags := session.ClientFlags(&cli.UintFlag{
		Name:  "trials",
		Usage: "extend the study to `N` trials in total; N must exceed the current number of trials",
	}, submit.DetachFlag())
	c := p.Command("extend", "JOB", "add trials to a study by running its job again", flags, p.tuneExtend)
	c.Description = `Submits a new job with the study's job file and dataset. Existing trials are not run again; their
results are reused. The command fails if the dataset is gone, or if an erasure has rebuilt it.`
	return c
}

func (p *program) tuneExtend(c *cli.Context) error {
	api, err := p.Client(c)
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
		return exitcode.Usagef("--trials %d is too low: the study of job %s already has %d trials", n, old, s.Trials)
	}
	j, _, err := api.Job(c.Context, old, 0, 0)
	if err != nil {
		return err
	}
	text, err := withTrials(&j.Job, n)
	if err != nil {
		return err
	}
	r, err := submit.Send(c.Context, p.Session, api, wire.SubmitRequest{Spec: text, KeepDeployment: true, Extends: s.Job})
	if err != nil {
		return err
	}
	submit.SuggestCommands(p.Session, c, r.ID)
	if c.Bool("detach") {
		return submit.PrintID(p.Session, r)
	}
	err = submit.FollowToEnd(c.Context, p.Session, api, r.ID)
	return p.reportReused(c, api, r.ID, err)
}

// withTrials returns the file of a stored job with another number of trials. The file may name uploads that an erasure has deleted.
func withTrials(j *wire.Job, trials int) (string, error) {
	stored := strings.ReplaceAll(j.Spec, jobfile.ErasedReference, jobfile.ErasedUpload)
	spec, err := jobfile.ParseSpec("job file of "+j.ID, []byte(stored), fmt.Sprintf("tune.trials=%d", trials))
	if err != nil {
		return "", err
	}
	text, err := spec.Text()
	return strings.ReplaceAll(text, jobfile.ErasedUpload, jobfile.ErasedReference), err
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
	p.Inform("%d of %d trials were reused", taken, len(s.Table))
	return err
}

func (p *program) tuneResumeCommand() *cli.Command {
	c := p.Command("resume", "JOB", "resume an interrupted study", session.ClientFlags(submit.DetachFlag()), p.tuneResume)
	c.Description = `Works like "cohort job retry". Finished trials keep their results, and interrupted trials resume
from their last checkpoint.`
	return c
}

func (p *program) tuneResume(c *cli.Context) error {
	s, err := p.study(c)
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	r, err := api.Retry(c.Context, s.Job, wire.RetryRequest{})
	if err != nil {
		return err
	}
	if c.Bool("detach") {
		return submit.PrintID(p.Session, r)
	}
	return submit.FollowToEnd(c.Context, p.Session, api, r.ID)
}
