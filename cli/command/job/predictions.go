package job

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/stagekind"
	"cohort/dataplane/format/predictions"
	"cohort/dataplane/storage/durable"
)

func (p *program) jobPredictionsCommand() *cli.Command {
	to := &cli.StringFlag{Name: "to", Usage: "output `FILE`; the extension .parquet or .json also selects the format (default: stdout)"}
	c := p.CommandWithFormats("predictions", "JOB", "export a job's predictions for the held-out answers",
		session.ClientFlags(to), p.jobPredictions,
		predictions.CSV, predictions.Parquet, predictions.JSON)
	c.Description = jobHelp + `

Writes one row per answer in the test set. The columns are student (masked), item, skill, time,
p (the predicted probability of a correct answer), right (1 or 0), fold (for cross-validation),
and id (the answer's value in data.columns.id). Values that the dataset does not have are left
empty. To join the rows to your own tables, use id, or mask your student IDs with
"cohort student mask".

With cross-validation, the output also has the predictions of each fold's model. The rows with
an empty fold are the test set of the job's own model.`
	return c
}

func (p *program) jobPredictions(c *cli.Context) error {
	path := c.String("to")
	format := p.Format
	if ending := strings.TrimPrefix(filepath.Ext(path), "."); !c.IsSet("output") && slices.Contains([]string{predictions.Parquet, predictions.JSON}, ending) {
		format = ending
	}
	if path == "" && format == predictions.Parquet && session.OnTerminal(p.Out.W) {
		return exitcode.Usagef("cannot write Parquet to a terminal: specify a file with --to")
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	in, err := api.Predictions(c.Context, c.Args().First())
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // read only
	p.warnOfFolds(c.Context, api, c.Args().First())
	if path == "" {
		_, err := predictions.Convert(p.Out, in, format)
		return err
	}
	count := int64(0)
	if err := durable.ReplaceShared(filepath.Dir(path), path, 0o644, func(w io.Writer) (err error) {
		count, err = predictions.Convert(w, in, format)
		return err
	}); err != nil {
		return fmt.Errorf("predictions: %w", err)
	}
	p.Inform("%s in %s", humanize.Plural(int(count), "prediction"), path)
	return nil
}

// warnOfFolds says if a job's predictions include cross-validation folds, because a metric over all rows would mix several models.
func (p *program) warnOfFolds(ctx context.Context, api *client.Client, job string) {
	j, err := api.JobStages(ctx, job, "all")
	report.WarnIfUnreadable(p.Session, "the job's cross-validation folds", err)
	folds := 0
	for _, s := range j.Stages {
		if s.Kind == stagekind.Test && s.Of != "" {
			folds++
		}
	}
	if folds > 0 {
		p.Inform("the predictions include %s; for the test set alone, keep the rows whose fold is empty",
			humanize.Plural(folds, "cross-validation fold"))
	}
}
