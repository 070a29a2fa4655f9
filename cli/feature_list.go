package cli

import (
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) featureListCommand() *cli.Command {
	all := &cli.BoolFlag{Name: "all", Usage: "list all feature sets, not only the latest set of each pipeline"}
	return p.command("list", "", "list feature sets", clientFlags(all), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		sets, err := api.Features(c.Context, c.Bool("all"))
		if err != nil {
			return err
		}
		now := time.Now()
		return printList(p, sets, func(f wire.FeatureSet) string { return f.ID },
			"ID | PIPELINE | STUDENTS | ITEMS | CUT | JOB | MADE", func(f wire.FeatureSet) []string {
				return []string{f.ID, f.Name, groupDigits(f.Students), groupDigits(f.Items), formatCutoff(f.Cut), valueOrDash(f.Job), timeAgo(f.Created, now)}
			})
	})
}
