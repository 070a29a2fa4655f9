package schedule

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/cli/submit"
)

func (p *program) scheduleTriggerCommand() *cli.Command {
	flags := session.ClientFlags(&cli.BoolFlag{Name: "detach", Aliases: []string{"d"}, Usage: "exit without waiting for the run"})
	c := p.Command("trigger", "NAME", "run a schedule's job now and show its progress", flags, p.scheduleTrigger)
	c.Description = `If the previous run is still in progress, the schedule's overlap policy applies: "skip" rejects
the new run, "queue" makes it wait, and "stop" stops the previous run.

Exit codes: 0 the run succeeded, 5 it was rejected, 8 it failed, 130 interrupted.`
	return c
}

func (p *program) scheduleTrigger(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	name := c.Args().First()
	r, err := api.TriggerSchedule(c.Context, name)
	if err != nil {
		return err
	}
	if c.Bool("detach") {
		if p.Format == "json" {
			return p.PrintJSON(r)
		}
		p.Printf("%s\n", r.ID)
		return nil
	}
	if err = submit.AwaitRun(c.Context, p.Session, api, name, r.ID); err == nil {
		err = submit.FollowToEnd(c.Context, p.Session, api, r.ID)
	}
	return submit.NoteInterruption(p.Session, c, r.ID, err)
}
