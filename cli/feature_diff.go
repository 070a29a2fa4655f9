package cli

import (
	"math"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) featureDiffCommand() *cli.Command {
	c := p.command("diff", "A B", "compare two feature sets", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		d, err := api.FeatureDiff(c.Context, c.Args().Get(0), c.Args().Get(1))
		if err != nil {
			return err
		}
		if p.format == "json" {
			return p.printJSON(d)
		}
		set, err := api.Feature(c.Context, d.B.ID)
		p.warnIfUnreadable("feature set "+d.B.ID, err)
		return p.printFeatureDiff(d, set.Clock)
	})
	c.Description = `A and B are each a feature set ID, an ID prefix, or a pipeline name. A pipeline name selects
that pipeline's latest feature set.`
	return c
}

// printFeatureDiff prints the changes by table and by column. hasClock is true if the events' times are dates.
func (p *program) printFeatureDiff(d wire.FeatureDiff, hasClock bool) error {
	var tables, columns [][]string
	for _, t := range d.Tables {
		tables = append(tables, []string{t.Name, groupDigits(t.Added), groupDigits(t.Removed), groupDigits(t.Changed), groupDigits(t.Same)})
		for _, c := range t.Columns {
			mean := "-"
			if c.MeanDifference != nil {
				mean = formatDifference(*c.MeanDifference, hasClock && isTimeFeature(c.Name))
			}
			if c.Only != "" {
				mean = "only in " + c.Only
			}
			columns = append(columns, []string{t.Name, c.Name, groupDigits(c.Changed), mean})
		}
	}
	if err := p.printTable("TABLE | ADDED | REMOVED | CHANGED | SAME", tables); err != nil || len(columns) == 0 {
		return err
	}
	p.printf("\n")
	return p.printTable("TABLE | COLUMN | CHANGED | MEAN DIFFERENCE (B − A)", columns)
}

// formatDifference formats a difference with its sign. A difference of times is in microseconds.
func formatDifference(difference float64, isTime bool) string {
	sign := "+"
	if difference < 0 {
		sign = "-"
	}
	size := math.Abs(difference)
	if isTime {
		return sign + formatDuration(time.Duration(size)*time.Microsecond)
	}
	return sign + roundNumber(size)
}
