// Package tune implements "cohort tune", which shows and extends hyperparameter searches.
package tune

import (
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

type program struct{ *session.Session }

// Command returns the command "cohort tune".
func Command(s *session.Session) *cli.Command { return (&program{s}).tuneCommand() }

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
	c := p.Command("list", "", "list studies, newest first", session.ClientFlags(limit), p.tuneList)
	c.Description = `A study is the hyperparameter search of a pipeline job that has a tune section. The VALUE column
is the best validation AUC so far.`
	return c
}

func (p *program) tuneList(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	all, err := api.Studies(c.Context, int(c.Uint("limit")))
	if err != nil {
		return err
	}
	now := time.Now()
	return session.PrintList(p.Session, all, func(s wire.StudyView) string { return s.Job },
		"JOB | NAME | STATUS | SUBMITTED | SAMPLER | TRIALS | FAILED | VALUE | BEST SETTINGS", func(s wire.StudyView) []string {
			value := "-"
			settings := "-"
			if s.Best != nil {
				value = fmt.Sprintf("%.4f", s.Best.Value)
				settings = report.FormatSettings(s.Best.Params)
			}
			return []string{
				s.Job, s.Name, string(s.Status), humanize.TimeAgo(s.Submitted, now), s.Sampler,
				fmt.Sprintf("%d/%d", s.Ended, s.Trials), fmt.Sprint(s.Failed), value, settings,
			}
		})
}

// study fetches the study of the job in the command's first argument.
func (p *program) study(c *cli.Context) (wire.StudyView, error) {
	api, err := p.Client(c)
	if err != nil {
		return wire.StudyView{}, err
	}
	return api.Study(c.Context, c.Args().First())
}
