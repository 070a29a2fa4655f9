package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/duration"
)

func (p *program) jobListCommand() *cli.Command {
	flags := clientFlags(
		&cli.StringFlag{Name: "status", Usage: "list only jobs with this `STATUS`: pending, running, done, failed or stopped"},
		&cli.StringFlag{Name: "name", Usage: "list only jobs with this `NAME`"},
		&cli.StringFlag{Name: "since", Usage: "list only jobs submitted within the last `DURATION`, such as 24h"},
		&cli.UintFlag{Name: "limit", Value: 200, Usage: "list at most `N` jobs"},
		&cli.BoolFlag{Name: "all", Usage: "include the jobs that run model replicas in the table; --name, --quiet and JSON output always include them"},
	)
	return p.command("list", "", "list jobs, newest first", flags, func(c *cli.Context) error {
		q := client.JobQuery{Name: c.String("name"), Status: wire.Status(c.String("status")), Limit: int(c.Uint("limit"))}
		if all := wire.Statuses(); q.Status != "" && !slices.Contains(all, q.Status) {
			return usagef("--status %q is unknown, want one of %v", q.Status, all)
		}
		if s := c.String("since"); s != "" {
			var err error
			if q.Since, err = duration.Parse(s); err != nil || q.Since <= 0 {
				return usagef("--since %q is not a positive duration, such as 24h", s)
			}
		}
		isTable := p.format != "json" && !p.quiet
		q.OmitReplicas = isTable && q.Name == "" && !c.Bool("all")
		api, err := p.client(c)
		if err != nil {
			return err
		}
		jobs, err := api.ListJobs(c.Context, q)
		if err != nil {
			return err
		}
		now := time.Now()
		return printList(p, jobs, func(j wire.JobView) string { return j.ID },
			"ID | NAME | STATUS | EPOCH | VALID AUC | SUBMITTED | NICKNAME | REASON", func(j wire.JobView) []string {
				return []string{
					j.ID, j.Name, string(j.Status), epochOf(j), aucOf(j), timeAgo(j.Submitted, now), starredNickname(j.Nickname, j.Marks),
					valueOrDash(oneLine(describeRun(j.Reason, whyNotPromoted(j), j.SkipReason()))),
				}
			})
	})
}

// describeRun returns the reason for a job's status, or else why the job did not promote its version or skipped its training.
func describeRun(reason, notPromoted, skipped string) string {
	var notes []string
	if notPromoted != "" {
		notes = append(notes, "not promoted: "+notPromoted)
	}
	if skipped != "" {
		notes = append(notes, "training skipped: "+skipped)
	}
	return cmp.Or(reason, strings.Join(notes, "; "))
}

// whyNotPromoted returns the reason why a job's promotion was refused or postponed, or "".
func whyNotPromoted(j wire.JobView) (why string) {
	if string(j.Result["promoted"]) == "false" {
		_ = json.Unmarshal(j.Result["why"], &why) // a custom stage's result may have other keys
	}
	return why
}

func epochOf(j wire.JobView) string {
	if j.Epochs == 0 {
		return "-"
	}
	return fmt.Sprintf("%d/%d", j.Epoch, j.Epochs)
}

func aucOf(j wire.JobView) string {
	if j.ValidAUC == 0 {
		return "-"
	}
	return fmt.Sprintf("%.4f", j.ValidAUC)
}
