package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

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
	c := p.command("list", "", "list open incidents", clientFlags(all), func(c *cli.Context) error {
		api, err := p.client(c)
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
		return printList(p, alerts, func(a wire.AlertView) string { return a.ID },
			"ID | RULE | STATUS | COUNT | SINCE | LABELS | TEXT", func(a wire.AlertView) []string {
				text := oneLine(a.Text)
				if !onTerminal(p.out.w) {
					text = shortenText(text, pipedAlertText)
				}
				labels := valueOrDash(formatLabels(a.Labels))
				return []string{a.ID, a.Rule, alertStatus(a), fmt.Sprint(a.Count), timeAgo(a.Since, now), labels, text}
			})
	})
	c.Description = "The default alert rules are active unless the configuration file defines its own rules without keep_defaults. To get notifications, add receivers (notification destinations). Receivers do not affect which rules are active."
	return c
}

// warnOfFrozenAlerts says if the leader cannot commit, because no incident can then be opened.
func (p *program) warnOfFrozenAlerts(ctx context.Context, api *client.Client) {
	all, _ := api.Coordinators(ctx) // the list of incidents is useful without this check
	for _, c := range all {
		if c.Leader && c.Fault != "" {
			p.inform("warning: new incidents are missing, because %s", c.Fault)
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
	return p.command("show", "ID", "show an incident, its notifications and the receivers' errors", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		a, err := api.Alert(c.Context, c.Args().First())
		if err != nil {
			return err
		}
		if p.format == "json" {
			return p.printJSON(a)
		}
		rows := [][]string{
			{"id", a.ID},
			{"rule", a.Rule},
			{"status", alertStatus(a)},
			{"labels", valueOrDash(oneLine(formatLabels(a.Labels)))},
			{"since", formatUTC(a.Since)},
			{"over", valueOrDash(formatUTC(a.Ended))},
			{"count", fmt.Sprint(a.Count)},
			{"acknowledged by", valueOrDash(oneLine(a.By))},
			{"note", valueOrDash(oneLine(a.Note))},
			{"silence", valueOrDash(a.Silence)},
		}
		for _, r := range slices.Sorted(maps.Keys(a.Notified)) {
			rows = append(rows, []string{"told " + r, formatUTC(a.Notified[r])})
		}
		for _, r := range slices.Sorted(maps.Keys(a.Refused)) {
			rows = append(rows, []string{"refused by " + r, formatUTC(a.Refused[r])})
		}
		for _, e := range a.ReceiverErrors {
			rows = append(rows, []string{"last error of " + e.Receiver, formatReceiverError(e)})
		}
		return p.printTable("KEY | VALUE", append(rows, []string{"text", oneLine(a.Text)}))
	})
}

// formatReceiverError formats an error with its time.
func formatReceiverError(e wire.ReceiverError) string {
	return oneLine(e.Error) + " (" + formatUTC(e.At) + ")"
}

func formatUTC(ms int64) string {
	if ms == 0 {
		return ""
	}
	return formatInZone(ms, "UTC")
}

func (p *program) alertAckCommand() *cli.Command {
	note := &cli.StringFlag{Name: "note", Usage: "`TEXT` to record with the acknowledgement"}
	c := p.command("ack", "ID", "acknowledge an incident", clientFlags(note), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		r, err := api.AckAlert(c.Context, c.Args().First(), wire.AckRequest{Note: c.String("note")})
		if err != nil {
			return err
		}
		return p.printChange(r, "acknowledged")
	})
	c.Description = "Acknowledging an incident stops its reminders. Receivers are still notified when the incident is resolved."
	return c
}
