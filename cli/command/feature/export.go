package feature

import (
	"github.com/urfave/cli/v2"

	"cohort/cli/tableexport"
	"cohort/coordinator/client"
)

func (p *program) featureExportCommand() *cli.Command {
	table := &cli.StringFlag{Name: "table", Value: "users", Usage: "`NAME` of the table: users, skills or items"}
	request := func(c *cli.Context, api *client.Client, format string) (client.Table, error) {
		return api.ExportFeatures(c.Context, c.Args().First(), c.String("table"), format)
	}
	c := tableexport.ExportCommand(p.Session, "SET", "write a feature table as Parquet or CSV", table, request)
	c.Description = `SET is an ID from "cohort feature list", or the name of a pipeline for its current feature set.

The table "users" has one row per student, "skills" one per student and skill, and "items" one
per item. "cohort docs features" defines the columns.` + tableexport.ExportHelp
	return c
}
