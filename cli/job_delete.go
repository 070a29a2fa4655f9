package cli

import (
	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) jobDeleteCommand() *cli.Command {
	c := p.command("delete", "JOB", "delete a finished job", clientFlags(reasonFlag()), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		r, err := api.DeleteJob(c.Context, c.Args().First(), wire.DeleteRequest{Reason: c.String("reason")})
		if err != nil {
			return err
		}
		return p.printDeleted("job", r)
	})
	c.Description = `Also deletes the job's logs, metrics and files, unless they are still in use elsewhere. You
cannot delete a job if it produced a registered model, or if a schedule's next run will continue
from it. Deleting a job does not clear a course: its schedule, models and recorded attempts
remain. To retire a course, see "cohort docs retention".`
	return c
}

func (p *program) dataDeleteCommand() *cli.Command {
	flags := clientFlags(reasonFlag(), &cli.BoolFlag{Name: "with-jobs", Usage: "also delete the finished jobs that read the dataset"})
	c := p.command("delete", "DATASET", "delete a dataset", flags, func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		q := wire.DeleteRequest{Reason: c.String("reason"), WithJobs: c.Bool("with-jobs")}
		r, err := api.DeleteDataset(c.Context, c.Args().First(), q)
		if err != nil {
			return err
		}
		return p.printDeleted("dataset", r)
	})
	c.Description = `Also deletes the job that imported the dataset. If the dataset is still in use, the command
reports what uses it and exits with code 5.`
	return c
}

func (p *program) printDeleted(what string, r wire.SubmitReply) error {
	if p.format == "json" {
		return p.printJSON(r)
	}
	if !p.quiet {
		p.printf("%s %s deleted\n", what, r.ID)
	}
	return nil
}
