package cli

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/dataplane/format/predictions"
	"cohort/dataplane/storage/durable"
)

func (p *program) jobPredictionsCommand() *cli.Command {
	to := &cli.StringFlag{Name: "to", Usage: "`FILE` to write; .parquet or .json at its end says the format, too (default: stdout)"}
	c := p.commandWithFormats("predictions", "JOB", "write what the job's model has predicted of each held-out answer", clientFlags(to), p.jobPredictions,
		predictions.CSV, predictions.Parquet, predictions.JSON)
	c.Description = jobHelp + "\n" + `A row for each answer of a test student: student (masked), item, skill, time, p
(the probability of a right answer), right (1 or 0), and fold of a
cross-validation. What the data do not have is empty.`
	return c
}

func (p *program) jobPredictions(c *cli.Context) error {
	path, format := c.String("to"), p.format
	if ending := strings.TrimPrefix(filepath.Ext(path), "."); !c.IsSet("output") && slices.Contains([]string{predictions.Parquet, predictions.JSON}, ending) {
		format = ending
	}
	if path == "" && format == predictions.Parquet && onTerminal(p.out.w) {
		return usagef("Parquet is not for a terminal: name a file with --to")
	}
	api, err := p.client(c)
	if err != nil {
		return err
	}
	in, err := api.Predictions(c.Context, c.Args().First())
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only
	if path == "" {
		_, err := predictions.Convert(p.out, in, format)
		return err
	}
	count := int64(0)
	if err := durable.ReplaceShared(filepath.Dir(path), path, 0o644, func(w io.Writer) (err error) {
		count, err = predictions.Convert(w, in, format)
		return err
	}); err != nil {
		return fmt.Errorf("predictions: %w", err)
	}
	p.talk("%s in %s", plural(int(count), "prediction"), path)
	return nil
}
