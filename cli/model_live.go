package cli

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) modelLiveCommand() *cli.Command {
	days := &cli.UintFlag{Name: "days", Value: 28, Usage: "show the last `N` days"}
	c := p.command("live", "MODEL", "show how well a deployed model predicts live student answers", clientFlags(days), func(c *cli.Context) error {
		name, version, err := splitRef(c.Args().First())
		if err != nil {
			return err
		}
		api, err := p.client(c)
		if err != nil {
			return err
		}
		number := 0 // 0 selects the version with the most traffic
		if version != "" {
			v, err := lookUp(c.Context, api, c.Args().First())
			if err != nil {
				return err
			}
			number = v.Version
		}
		r, err := api.Live(c.Context, name, number, int(c.Uint("days")))
		if err != nil {
			return err
		}
		if p.format == "json" {
			return p.printJSON(r)
		}
		return p.printLive(r)
	})
	c.Description = "MODEL is NAME@VERSION or NAME. NAME alone selects the version that has the most traffic."
	return c
}

func (p *program) printLive(r wire.LiveReport) error {
	if len(r.Days) == 0 {
		p.printf("There are no answers for these days yet. Live quality needs attempts that the application records through /v1/students;\n" +
			"answers in a pipeline's source are not counted. Attempts are counted when the attempt log is sealed, after an hour or 10,000 answers.\n")
		return nil
	}
	rows := make([][]string, len(r.Days))
	for k, d := range r.Days {
		rows[k] = append([]string{d.Day, fmt.Sprint(d.Version)}, liveCells(d.LiveMeasures)...)
	}
	if err := p.printTable("DAY | VERSION | ANSWERS | RIGHT | AUC | CALIBRATION ERROR", rows); err != nil {
		return err
	}
	if r.Answers == 0 {
		return nil
	}
	p.printf("\n%s@%d: AUC %s in %s answers", r.Model.Name, r.Model.Version, decimalOrDash(r.AUC), groupDigits(r.Answers))
	if r.ReportedAUC > 0 {
		p.printf("; %.4f on the test set when it was evaluated", r.ReportedAUC)
	}
	p.printf("\n")
	if m := r.Mastered; m != nil {
		p.printf("Students who had mastered a skill got %s of %s answers on it right; %.4g %% are promised\n", formatPercentOf(m.Right, m.Answers), groupDigits(m.Answers), 100*m.Promised)
	}
	return p.printGroups(r.Groups)
}

// liveCells formats live metrics as table cells.
func liveCells(m wire.LiveMeasures) []string {
	return []string{groupDigits(m.Answers), formatPercentOf(m.Right, m.Answers), decimalOrDash(m.AUC), decimalOrDash(m.Calibration)}
}

// formatPercentOf formats part/whole as a percentage, or returns a dash if whole is 0.
func formatPercentOf(part, whole int64) string {
	if whole == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f %%", 100*float64(part)/float64(whole))
}
