package operator

import (
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/bytesize"
)

func (p *program) gcCommand() *cli.Command {
	flags := session.ClientFlags(&cli.BoolFlag{Name: "dry-run", Usage: "show what would be removed without removing it"})
	c := p.Command("gc", "", "run garbage collection now, according to the retention rules", flags, p.collectGarbage)
	c.Description = `The leader also runs garbage collection every hour. The rules are in the retention section of
the coordinator configuration file, and in register.keep of job files.
See "cohort docs retention".`
	return c
}

func (p *program) collectGarbage(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	dry := c.Bool("dry-run")
	r, err := api.Clean(c.Context, wire.CleanRequest{DryRun: dry})
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	now := time.Now()
	rows := make([][]string, 0, len(r.Versions)+len(r.Jobs)+len(r.Datasets))
	for _, v := range r.Versions {
		rows = append(rows, []string{"version", fmt.Sprintf("%s@%d", v.Model, v.Version), humanize.TimeAgo(v.Created, now), v.Why})
	}
	for _, j := range r.Jobs {
		rows = append(rows, []string{"job", j.ID, humanize.TimeAgo(j.Ended, now), j.Why})
	}
	for _, d := range r.Datasets {
		rows = append(rows, []string{"dataset", d.ID, humanize.TimeAgo(d.Created, now), "used only by these jobs"})
	}
	if p.Quiet {
		for _, row := range rows {
			p.Printf("%s\n", row[1])
		}
		return nil
	}
	if len(rows) > 0 {
		if err := p.PrintTable("WHAT | ID | ENDED OR MADE | WHY", rows); err != nil {
			return err
		}
	}
	verb := map[bool]string{true: "would be removed", false: "removed"}[dry]
	if len(r.Versions) > 0 {
		p.Printf("%s, ", humanize.Plural(len(r.Versions), "model version"))
	}
	p.Printf("%s, %s and %s (%s) %s on each coordinator\n",
		humanize.Plural(len(r.Jobs), "job"), humanize.Plural(len(r.Datasets), "dataset"),
		humanize.Plural(r.Files, "file"), bytesize.Format(r.Bytes), verb)
	if r.Fresh > 0 {
		p.Printf("%s (%s) no longer needed; removal follows after %v without access\n",
			humanize.Plural(r.Fresh, "more file"), bytesize.Format(r.FreshBytes), time.Duration(r.Grace)*time.Millisecond)
	}
	p.Printf("%s are needed\n", bytesize.Format(r.Needed))
	return nil
}
