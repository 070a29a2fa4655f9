package job

import (
	"cmp"

	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) jobStopCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "reason", Usage: "`TEXT` to record as the reason"},
		&cli.UintFlag{Name: "check-index", Usage: "fail unless the job's modify_index is still `N`"},
	)
	command := p.Command("stop", "JOB", "stop a job", flags, func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		id := c.Args().First()
		r, err := api.Stop(c.Context, id, wire.StopRequest{Reason: c.String("reason"), CheckIndex: uint64(c.Uint("check-index"))})
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.PrintJSON(r)
		}
		if !p.Quiet {
			p.Printf("%s stopped\n", cmp.Or(r.ID, id))
		}
		if r.Note != "" {
			p.Inform("%s", r.Note)
		}
		return nil
	})
	command.Description = `A name selects the newest active job with that name. If the job has begun a rollout and no
traffic has moved, the rollout is cancelled, unless a user or another job has also asked for it.`
	return command
}
