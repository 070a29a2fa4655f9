// Package alert implements "cohort alert", which lists and silences alerts.
package alert

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/humanize"
	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/cli/textfit"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

type program struct{ *session.Session }

// Command returns the command "cohort alert".
func Command(s *session.Session) *cli.Command { return (&program{s}).alertCommand() }

func (p *program) alertCommand() *cli.Command {
	return &cli.Command{
		Name: "alert", Usage: "list, acknowledge, silence and test alerts", HideHelp: true,
		Subcommands: []*cli.Command{
			p.alertListCommand(), p.alertShowCommand(), p.alertAckCommand(), p.alertSilenceCommand(), p.alertSilencesCommand(), p.alertTestCommand(),
		},
	}
}

// shownEnded is the number of resolved incidents that "alert list --all" shows.
const shownEnded = 100

// pipedAlertText is the maximum length of an incident's text in a table that is not wrapped, because it is not on a terminal.
const pipedAlertText = 80

func (p *program) alertListCommand() *cli.Command {
	all := &cli.BoolFlag{Name: "all", Usage: fmt.Sprintf("also list the %d most recently resolved incidents", shownEnded)}
	c := p.Command("list", "", "list open incidents", session.ClientFlags(all), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		ended := 0
		if c.Bool("all") {
			ended = shownEnded
		}
		alerts, err := api.Alerts(c.Context, ended)
		if err != nil {
			return err
		}
		p.warnOfFrozenAlerts(c.Context, api)
		now := time.Now()
		idOf := func(a wire.AlertView) string { return a.ID }
		return session.PrintList(p.Session, alerts, idOf, "ID | RULE | STATUS | COUNT | SINCE | LABELS | TEXT", func(a wire.AlertView) []string {
			text := humanize.OneLine(a.Text)
			if !session.OnTerminal(p.Out.W) {
				text = textfit.ShortenText(text, pipedAlertText)
			}
			labels := humanize.ValueOrDash(formatLabels(a.Labels))
			return []string{a.ID, a.Rule, alertStatus(a), fmt.Sprint(a.Count), humanize.TimeAgo(a.Since, now), labels, text}
		})
	})
	c.Description = "Each condition keeps its default alert rule, unless your own rule watches it or keep_defaults is false. " +
		"To get notifications, add receivers (notification destinations). Receivers do not affect which rules are active."
	return c
}

// warnOfFrozenAlerts says if the leader cannot commit, because no incident can then be opened.
func (p *program) warnOfFrozenAlerts(ctx context.Context, api *client.Client) {
	all, _ := api.Coordinators(ctx) // the list of incidents is useful without this check
	for _, c := range all {
		if c.Leader && c.Fault != "" {
			p.Inform("warning: new incidents are missing, because %s", c.Fault)
		}
	}
}

// alertStatus returns an incident's status, followed by ", silenced" if a silence covers the incident.
func alertStatus(a wire.AlertView) string {
	if a.Silence != "" {
		return string(a.Status) + ", silenced"
	}
	return string(a.Status)
}

// formatLabels formats labels as "job=weekly,stage=train".
func formatLabels(m map[string]string) string {
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(m)) {
		parts = append(parts, k+"="+m[k])
	}
	return strings.Join(parts, ",")
}

func (p *program) alertShowCommand() *cli.Command {
	const summary = "show an incident, its notifications and the receivers' errors"
	return p.Command("show", "ID", summary, session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		a, err := api.Alert(c.Context, c.Args().First())
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.PrintJSON(a)
		}
		rows := [][]string{
			{"id", a.ID},
			{"rule", a.Rule},
			{"status", alertStatus(a)},
			{"labels", humanize.ValueOrDash(humanize.OneLine(formatLabels(a.Labels)))},
			{"since", humanize.FormatUTC(a.Since)},
			{"over", humanize.ValueOrDash(humanize.FormatUTC(a.Ended))},
			{"count", fmt.Sprint(a.Count)},
			{"acknowledged by", humanize.ValueOrDash(humanize.OneLine(a.By))},
			{"note", humanize.ValueOrDash(humanize.OneLine(a.Note))},
			{"silence", humanize.ValueOrDash(a.Silence)},
		}
		for _, r := range slices.Sorted(maps.Keys(a.Notified)) {
			rows = append(rows, []string{"told " + r, humanize.FormatUTC(a.Notified[r])})
		}
		for _, r := range slices.Sorted(maps.Keys(a.Refused)) {
			rows = append(rows, []string{"refused by " + r, humanize.FormatUTC(a.Refused[r])})
		}
		for _, e := range a.ReceiverErrors {
			rows = append(rows, []string{"last error of " + e.Receiver, report.FormatReceiverError(e)})
		}
		return p.PrintTable("KEY | VALUE", append(rows, []string{"text", humanize.OneLine(a.Text)}))
	})
}

func (p *program) alertAckCommand() *cli.Command {
	note := &cli.StringFlag{Name: "note", Usage: "`TEXT` to record with the acknowledgement"}
	c := p.Command("ack", "ID", "acknowledge an incident", session.ClientFlags(note), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		r, err := api.AckAlert(c.Context, c.Args().First(), wire.AckRequest{Note: c.String("note")})
		if err != nil {
			return err
		}
		return p.PrintChange(r, "acknowledged")
	})
	c.Description = "Acknowledging an incident stops its reminders. Receivers are still notified when the incident is resolved."
	return c
}
