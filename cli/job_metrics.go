package cli

import (
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
	"cohort/dataplane/format/spreadsheet"
)

func (p *program) jobMetricsCommand() *cli.Command {
	c := p.commandWithFormats("metrics", "JOB", "show a job's training metrics for each epoch", clientFlags(), p.jobMetrics, "table", "json", "csv")
	c.Description = jobHelp + "\nEach fold and each trial has its own rows. The BEST column marks the epoch whose weights became the model."
	return c
}

func (p *program) jobMetrics(c *cli.Context) error {
	api, err := p.client(c)
	if err != nil {
		return err
	}
	m, _, err := api.JobMetrics(c.Context, c.Args().First(), 0, 0)
	if err != nil {
		return err
	}
	switch p.format {
	case "json":
		return p.printJSON(m)
	case "csv":
		return p.printCSV(metricsTable(m))
	}
	rows := [][]string{}
	for _, s := range m.Stages {
		for _, e := range s.Epochs {
			best := ""
			if e.Epoch == s.Best {
				best = "best"
			}
			rows = append(rows, []string{
				s.Stage, fmt.Sprint(e.Epoch), fourDigits(e.Loss), fourDigits(e.ValidLoss), fourDigits(e.ValidAUC), fourDigits(e.ValidAccuracy),
				roundNumber(e.Rate), secondsOf(e), best,
			})
		}
	}
	if len(rows) == 0 {
		p.inform("job %s has no metrics yet because it has not completed an epoch", m.Job)
	}
	return p.printTable("STAGE | EPOCH | LOSS | VALID LOSS | VALID AUC | ACCURACY | RATE | TOOK | BEST", rows)
}

// metricsTable returns a header and one row per epoch, with numbers at full precision.
func metricsTable(m wire.JobMetrics) [][]string {
	rows := [][]string{{
		"job", "stage", "fold", "trial", "epoch", "loss", "valid_loss", "valid_auc", "valid_accuracy", "learning_rate", "seconds",
	}}
	for _, s := range m.Stages {
		fold := ""
		trial := ""
		if s.Fold > 0 {
			fold = fmt.Sprint(s.Fold)
		}
		if s.Trial != nil {
			trial = fmt.Sprint(*s.Trial)
		}
		for _, e := range s.Epochs {
			seconds := ""
			if e.Seconds > 0 {
				seconds = formatNumber(e.Seconds)
			}
			rows = append(rows, []string{
				m.Job, s.Stage, fold, trial, fmt.Sprint(e.Epoch), formatNumber(e.Loss), formatNumber(e.ValidLoss), formatNumber(e.ValidAUC),
				formatNumber(e.ValidAccuracy), formatNumber(e.Rate), seconds,
			})
		}
	}
	return rows
}

// printCSV prints rows as CSV. The first row is the header.
func (p *program) printCSV(rows [][]string) error {
	if err := spreadsheet.WriteAll(p.out, rows); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// secondsOf formats an epoch's duration for display.
func secondsOf(e wire.EpochMetrics) string {
	switch {
	case e.Seconds == 0:
		return "-"
	case e.Seconds < 10:
		return fmt.Sprintf("%.2fs", e.Seconds)
	}
	return formatDuration(time.Duration(e.Seconds * float64(time.Second)))
}
