package model

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) modelHistoryCommand() *cli.Command {
	at := &cli.StringFlag{Name: "at", Usage: "show the state at this `DATE`: YYYY-MM-DD (midnight UTC) or RFC 3339"}
	const summary = "show a model's change history, or its production version on a given date"
	return p.Command("history", "NAME", summary, session.ClientFlags(at), func(c *cli.Context) error {
		when, err := parseAt(c.String("at"))
		if err != nil {
			return err
		}
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		h, err := api.ModelHistory(c.Context, c.Args().First(), when)
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.PrintJSON(h)
		}
		if p.Quiet {
			if h.Production > 0 {
				p.Printf("%s@%d\n", h.Model, h.Production)
			}
			return nil
		}
		return p.printModelHistory(h, when)
	})
}

func parseAt(s string) (time.Time, error) {
	if s == "" {
		return time.Time{}, nil
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil {
			return t.UTC(), nil
		}
	}
	return time.Time{}, exitcode.Usagef("--at %q: want YYYY-MM-DD or an RFC 3339 time such as 2006-01-02T15:04:05Z", s)
}

func (p *program) printModelHistory(h wire.HistoryReply, at time.Time) error {
	when := "now"
	if !at.IsZero() {
		when = "at " + at.Format(time.RFC3339)
	}
	if h.Production > 0 {
		p.Printf("in production %s: %s@%d\n", when, h.Model, h.Production)
	}
	if !p.printExternalProduction(h, when) && h.Production == 0 {
		p.Printf("in production %s: no version of %s\n", when, h.Model)
	}
	rows := make([][]string, 0, len(h.Changes))
	for _, c := range slices.Backward(h.Changes) {
		rows = append(rows, []string{
			time.UnixMilli(c.Time).UTC().Format(time.RFC3339), humanize.VersionOrDash(c.Version), changeText(c),
			humanize.ValueOrDash(humanize.OneLine(c.Actor)), humanize.ValueOrDash(humanize.OneLine(c.Reason)),
		})
	}
	p.Printf("\n")
	return p.PrintTable("TIME | VERSION | CHANGE | BY | REASON", rows)
}

// changeText summarizes a change in a few words.
func changeText(c wire.ModelChange) string {
	text := []string{c.What}
	switch {
	case c.What == wire.ChangeAlias && c.Version == 0:
		return "alias " + c.Alias + " dropped"
	case c.What == wire.ChangeAlias:
		return "alias " + c.Alias
	case c.Percent != nil:
		text = append(text, fmt.Sprintf("set to %d %%", *c.Percent))
	case c.What == wire.ChangeForced:
		text = append(text, "rollout")
	case c.To != "" && c.What != wire.ChangeRegistered:
		text = append(text, fmt.Sprintf("to %s", c.To))
	}
	if c.Before > 0 {
		text = append(text, fmt.Sprintf("in place of %d", c.Before))
	}
	if c.Passed != "" {
		text = append(text, "overriding "+c.Passed)
	}
	return strings.Join(text, " ")
}
