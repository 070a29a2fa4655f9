package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/wire"
)

func (p *program) tuneCommand() *cli.Command {
	return &cli.Command{
		Name: "tune", Usage: "inspect and extend hyperparameter searches (studies)", HideHelp: true,
		Subcommands: []*cli.Command{
			p.tuneListCommand(), p.tuneShowCommand(), p.tuneTrialsCommand(), p.tuneExtendCommand(), p.tuneResumeCommand(),
		},
	}
}

func (p *program) tuneListCommand() *cli.Command {
	limit := &cli.UintFlag{Name: "limit", Value: 20, Usage: "list at most `N` studies; 0 means the maximum, 1000"}
	c := p.command("list", "", "list studies, newest first", clientFlags(limit), p.tuneList)
	c.Description = `A study is the hyperparameter search of a pipeline job that has a tune section. The VALUE column
is the best validation AUC so far.`
	return c
}

func (p *program) tuneList(c *cli.Context) error {
	api, err := p.client(c)
	if err != nil {
		return err
	}
	all, err := api.Studies(c.Context, int(c.Uint("limit")))
	if err != nil {
		return err
	}
	now := time.Now()
	return printList(p, all, func(s wire.StudyView) string { return s.Job },
		"JOB | NAME | STATUS | SUBMITTED | SAMPLER | TRIALS | FAILED | VALUE | BEST SETTINGS", func(s wire.StudyView) []string {
			value := "-"
			settings := "-"
			if s.Best != nil {
				value = fmt.Sprintf("%.4f", s.Best.Value)
				settings = formatSettings(s.Best.Params)
			}
			return []string{
				s.Job, s.Name, string(s.Status), timeAgo(s.Submitted, now), s.Sampler,
				fmt.Sprintf("%d/%d", s.Ended, s.Trials), fmt.Sprint(s.Failed), value, settings,
			}
		})
}

// formatSettings formats hyperparameter values on one line, such as "model.hidden=64 train.lr=0.002".
func formatSettings(params map[string]json.RawMessage) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(params)) {
		parts = append(parts, name+"="+plainValue(params[name]))
	}
	return oneLine(strings.Join(parts, " "))
}

// plainValue formats a JSON value in job file syntax. Numbers are rounded to four significant digits.
func plainValue(v json.RawMessage) string {
	var x any
	if json.Unmarshal(v, &x) != nil {
		return string(v)
	}
	if f, ok := x.(float64); ok {
		return roundNumber(f)
	}
	return fmt.Sprint(x)
}

// study fetches the study of the job in the command's first argument.
func (p *program) study(c *cli.Context) (wire.StudyView, error) {
	api, err := p.client(c)
	if err != nil {
		return wire.StudyView{}, err
	}
	return api.Study(c.Context, c.Args().First())
}

// printSearch prints the results of a job's hyperparameter search and cross-validation.
func (p *program) printSearch(j wire.JobView) error {
	var tuned wire.Tuned
	var folds wire.Crossed
	for key, into := range map[string]any{"tune": &tuned, "cross": &folds} {
		if raw := j.Result[key]; raw != nil {
			if err := json.Unmarshal(raw, into); err != nil {
				return fmt.Errorf("read result %s of job %s: %w", key, j.ID, err)
			}
		}
	}
	if tuned.Best != nil {
		p.printf("study    trial %d is the best, validation AUC %.4f: %s\n", tuned.Number, tuned.Value, formatSettings(tuned.Best))
	}
	if len(folds.AUC) > 0 {
		p.printf("folds    %d, mean AUC %.4f, spread %.1f %%\n", len(folds.AUC), folds.Mean, 100*folds.Spread)
	}
	return nil
}
