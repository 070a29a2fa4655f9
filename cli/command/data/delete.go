package data

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) dataDeleteCommand() *cli.Command {
	flags := session.ClientFlags(session.ReasonFlag(),
		&cli.BoolFlag{Name: "with-jobs", Usage: "also delete the finished jobs that read the dataset"})
	c := p.Command("delete", "DATASET", "delete a dataset", flags, func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		q := wire.DeleteRequest{Reason: c.String("reason"), WithJobs: c.Bool("with-jobs")}
		r, err := api.DeleteDataset(c.Context, c.Args().First(), q)
		if err != nil {
			return err
		}
		return p.PrintDeleted("dataset", r)
	})
	c.Description = `Also deletes the job that imported the dataset. If the dataset is still in use, the command
reports what uses it and exits with code 5.`
	return c
}
