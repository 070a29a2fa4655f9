package alert

import (
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/duration"
)

func (p *program) alertSilenceCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringSliceFlag{Name: "label", Usage: "silence only incidents with the label `NAME=VALUE`; NAME is job, run, stage, schedule, worker or model (repeatable)"},
		&cli.BoolFlag{Name: "all", Usage: "silence all incidents"},
		&cli.StringFlag{Name: "for", Usage: "`DURATION` of the silence, such as 2h (required)"},
		&cli.StringFlag{Name: "reason", Usage: "`TEXT` that explains the silence (required)"},
		&cli.StringFlag{Name: "end", Usage: "end the silence with this `ID` instead of creating a silence"},
	)
	c := p.Command("silence", "[RULE]", "suppress alert notifications for a period", flags, p.silence)
	c.Description = `A silence only suppresses notifications: incidents are still opened and resolved as usual. If an
incident is still open when the silence ends, its notification is sent then.`
	return c
}

func (p *program) silence(c *cli.Context) error {
	if c.String("end") != "" {
		return p.endSilence(c)
	}
	q, err := silenceRequest(c)
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	return p.silenced(c, api, q)
}

func (p *program) silenced(c *cli.Context, api *client.Client, q wire.SilenceRequest) error {
	r, err := api.Silence(c.Context, q)
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(r)
	}
	p.Printf("%s\n", r.ID)
	p.Inform("silenced for %s; to end the silence early, run \"cohort alert silence --end %s\"",
		humanize.FormatDuration(time.Duration(q.ForMS)*time.Millisecond), r.ID)
	return nil
}

func silenceRequest(c *cli.Context) (q wire.SilenceRequest, err error) {
	q = wire.SilenceRequest{Rule: c.Args().First(), All: c.Bool("all"), Reason: c.String("reason"), Labels: map[string]string{}}
	for _, l := range c.StringSlice("label") {
		name, value, ok := strings.Cut(l, "=")
		if !ok || name == "" || value == "" {
			return q, exitcode.Usagef("--label %q must have the form NAME=VALUE", l)
		}
		q.Labels[name] = value
	}
	switch {
	case strings.TrimSpace(q.Reason) == "":
		return q, exitcode.Usagef("--reason is required: explain why the alerts are silenced")
	case c.String("for") == "":
		return q, exitcode.Usagef("--for is required: give the duration of the silence, such as --for 2h")
	case q.All && (q.Rule != "" || len(q.Labels) > 0):
		return q, exitcode.Usagef("--all cannot be combined with RULE or --label")
	case !q.All && q.Rule == "" && len(q.Labels) == 0:
		return q, exitcode.Usagef("specify what to silence: a RULE, --label or --all")
	}
	d, err := duration.Parse(c.String("for"))
	if err != nil || d < time.Millisecond {
		return q, exitcode.Usagef("--for %q is not a positive duration, such as 2h", c.String("for"))
	}
	q.ForMS = d.Milliseconds()
	return q, nil
}

func (p *program) endSilence(c *cli.Context) error {
	if c.Args().Present() || c.String("for") != "" || len(c.StringSlice("label")) > 0 || c.Bool("all") {
		return exitcode.Usagef("--end cannot be combined with RULE, --label, --all or --for")
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	r, err := api.EndSilence(c.Context, c.String("end"))
	if err != nil {
		return err
	}
	return p.PrintChange(r, "ended")
}

func (p *program) alertSilencesCommand() *cli.Command {
	all := &cli.BoolFlag{Name: "all", Usage: "also list silences that have ended"}
	return p.Command("silences", "", "list silences", session.ClientFlags(all), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		silences, err := api.Silences(c.Context)
		if err != nil {
			return err
		}
		now := time.Now()
		shown := []wire.Silence{}
		for _, s := range silences {
			if c.Bool("all") || s.Until > now.UnixMilli() {
				shown = append(shown, s)
			}
		}
		idOf := func(s wire.Silence) string { return s.ID }
		return session.PrintList(p.Session, shown, idOf, "ID | RULE | LABELS | LEFT | BY | REASON", func(s wire.Silence) []string {
			return []string{
				s.ID, describeSilencedRule(s), humanize.ValueOrDash(formatLabels(s.Labels)),
				humanize.FormatDuration(time.UnixMilli(s.Until).Sub(now)), humanize.ValueOrDash(s.By), humanize.OneLine(s.Reason),
			}
		})
	})
}

// describeSilencedRule returns a silence's rule, and says if the silence covers only some of the rule's problems.
func describeSilencedRule(s wire.Silence) string {
	if len(s.Subjects) > 0 {
		return s.Rule + " (known problems only)"
	}
	return humanize.ValueOrDash(s.Rule)
}
