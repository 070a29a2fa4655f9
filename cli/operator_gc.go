package cli

import (
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) gcCommand() *cli.Command {
	flags := clientFlags(&cli.BoolFlag{Name: "dry-run", Usage: "only say what would go"})
	c := p.command("gc", "", "remove what the rules of retention allow to remove, now", flags, p.collectGarbage)
	c.Description = `The leader does so every hour by itself. The rules are in the section retention of
the coordinators' files: "cohort docs operations".`
	return c
}

func (p *program) collectGarbage(c *cli.Context) error {
	api, err := p.client(c)
	if err != nil {
		return err
	}
	dry := c.Bool("dry-run")
	r, err := api.Clean(c.Context, wire.CleanRequest{DryRun: dry})
	if err != nil {
		return err
	}
	if p.format == "json" {
		return p.printJSON(r)
	}
	now := time.Now()
	rows := make([][]string, 0, len(r.Jobs)+len(r.Datasets))
	for _, j := range r.Jobs {
		rows = append(rows, []string{"job", j.ID, timeAgo(j.Ended, now), j.Why})
	}
	for _, d := range r.Datasets {
		rows = append(rows, []string{"data set", d.ID, timeAgo(d.Created, now), "only these jobs had it"})
	}
	if p.quiet {
		for _, row := range rows {
			p.printf("%s\n", row[1])
		}
		return nil
	}
	if len(rows) > 0 {
		if err := p.printTable("WHAT | ID | ENDED OR MADE | WHY", rows); err != nil {
			return err
		}
	}
	verb := map[bool]string{true: "would be removed", false: "removed"}[dry]
	p.printf("%s, %s and %s (%s) %s on each coordinator\n",
		plural(len(r.Jobs), "job"), plural(len(r.Datasets), "data set"), plural(r.Files, "file"), formatBytes(r.Bytes), verb)
	if r.Fresh > 0 {
		p.printf("%s (%s) that nothing needs: removed once nobody has asked for them for %v\n",
			plural(r.Fresh, "more file"), formatBytes(r.FreshBytes), time.Duration(r.Grace)*time.Millisecond)
	}
	p.printf("%s are needed\n", formatBytes(r.Needed))
	return nil
}
