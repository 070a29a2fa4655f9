package cli

import (
	"fmt"

	"github.com/urfave/cli/v2"
)

func (p *program) modelItemsCommand() *cli.Command {
	limit := &cli.IntFlag{Name: "limit", Usage: "list at most `N` questions; 0 means 100"}
	const summary = "list the questions whose live answers deviate most from the model's predictions"
	return p.command("items", "NAME", summary, clientFlags(limit), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		r, err := api.Items(c.Context, c.Args().First(), c.Int("limit"))
		if err != nil {
			return err
		}
		if p.format == "json" {
			return p.printJSON(r)
		}
		rows := make([][]string, 0, len(r.Items))
		for _, i := range r.Items {
			if p.quiet {
				p.printf("%s\n", i.Item)
				continue
			}
			note := ""
			if i.New {
				note = "new"
			}
			rows = append(rows, []string{
				oneLine(i.Item), groupDigits(i.Answers), groupDigits(i.Right), fmt.Sprintf("%.1f", i.Expected), fmt.Sprintf("%+.1f", i.Deviation),
				fmt.Sprintf("%+.2f", i.Correction), valueOrDash(note),
			})
		}
		switch {
		case p.quiet:
			return nil
		case len(rows) == 0:
			p.printf("%s@%d has not learned from live answers yet: updates begin when the attempt log is sealed, after an hour or 10,000 answers\n", r.Model.Name, r.Model.Version)
			return nil
		}
		return p.printTable("ITEM | ANSWERS | RIGHT | EXPECTED | DEVIATION | CORRECTION | NOTE", rows)
	})
}
