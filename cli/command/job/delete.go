package job

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) jobDeleteCommand() *cli.Command {
	c := p.Command("delete", "JOB", "delete a finished job", session.ClientFlags(session.ReasonFlag()), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		r, err := api.DeleteJob(c.Context, c.Args().First(), wire.DeleteRequest{Reason: c.String("reason")})
		if err != nil {
			return err
		}
		return p.PrintDeleted("job", r)
	})
	c.Description = `Also deletes the job's logs, metrics and files, unless they are still in use elsewhere. You
cannot delete a job if it produced a registered model, or if a schedule's next run will continue
from it. Deleting a job does not clear a course: its schedule, models and recorded attempts
remain. To retire a course, see "cohort docs retention".`
	return c
}
