package cli

import (
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) dataCommand() *cli.Command {
	return &cli.Command{
		Name: "data", Usage: "import, inspect, export and simulate datasets", HideHelp: true,
		Subcommands: []*cli.Command{p.dataImportCommand(), p.dataListCommand(), p.dataShowCommand(), p.dataExportCommand(), p.dataDeleteCommand(), p.dataSimulateCommand()},
	}
}

func (p *program) dataListCommand() *cli.Command {
	return p.command("list", "", "list datasets", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		sets, err := api.Datasets(c.Context)
		if err != nil {
			return err
		}
		now := time.Now()
		return printList(p, sets, func(d wire.Dataset) string { return d.ID },
			"ID | NAME | EVENTS | STUDENTS | SKILLS | MADE", func(d wire.Dataset) []string {
				return []string{d.ID, d.Name, groupDigits(d.Events), groupDigits(d.Students), groupDigits(d.Skills), timeAgo(d.Created, now)}
			})
	})
}
