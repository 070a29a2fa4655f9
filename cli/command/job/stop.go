package job

import (
	"cmp"
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) jobStopCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "reason", Usage: "`TEXT` to record as the reason"},
		&cli.UintFlag{Name: "check-index", Usage: "fail unless the job's modify_index is still `N`"},
	)
	command := p.Command("stop", "JOB...", "stop jobs", flags, p.jobStop)
	command.Description = `A name selects the newest active job with that name. If the job has begun a rollout and no
traffic has moved, the rollout is cancelled, unless a user or another job has also asked for it.

With several jobs, the command continues after an error, and exits with the code of the first
error. JSON output has one line per stopped job.`
	return command
}

func (p *program) jobStop(c *cli.Context) error {
	q := wire.StopRequest{Reason: c.String("reason"), CheckIndex: uint64(c.Uint("check-index"))}
	if q.CheckIndex != 0 && c.NArg() > 1 {
		return exitcode.Usagef("--check-index applies to a single job: stop each job with its own command")
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	return p.forEachJob(c.Context, c.Args().Slice(), func(id string) error {
		if c.NArg() > 1 && q.Reason != "" {
			if err := refusePrefix(c.Context, api, id); err != nil {
				return err
			}
		}
		r, err := api.Stop(c.Context, id, q)
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.PrintJSON(r)
		}
		if !p.Quiet {
			p.Printf("%s stopped\n", cmp.Or(r.ID, id))
		}
		if r.Note != "" {
			p.Inform("%s", r.Note)
		}
		return nil
	})
}

// refusePrefix returns an error if a word is only the start of a job's ID, because it may belong to a reason without quotes.
func refusePrefix(ctx context.Context, api *client.Client, word string) error {
	j, _, err := api.Job(ctx, word, 0, 0)
	if err == nil && word != j.ID && word != j.Name && strings.HasPrefix(j.ID, word) {
		return exitcode.Usagef("%q only begins the ID %s: give the whole ID, or quote a --reason of several words", word, j.ID)
	}
	return nil // stopping the job reports any other error
}
