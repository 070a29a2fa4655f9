package data

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/tableexport"
	"cohort/coordinator/client"
)

func (p *program) dataExportCommand() *cli.Command {
	groups := &cli.BoolFlag{Name: "with-groups", Usage: "include the columns of data.columns.groups, such as the school"}
	request := func(c *cli.Context, api *client.Client, format string) (client.Table, error) {
		return api.ExportAnswers(c.Context, c.Args().First(), format, c.Bool("with-groups"))
	}
	c := tableexport.ExportCommand(p.Session, "JOB|DATASET", "write the answers of a job or dataset as Parquet or CSV", groups, request)
	c.Description = `JOB is a job's ID, or a name for its newest run. The name of a schedule selects its newest run
with valid data, other than a backfill or a run with --set.
DATASET is an ID from "cohort data list", or an ID prefix.

Writes one row per answer. A job's answers are the cleaned ones, and have the column "split",
so that you can compare another model on the same students. "cohort docs exports" defines the columns.` + tableexport.ExportHelp
	return c
}
