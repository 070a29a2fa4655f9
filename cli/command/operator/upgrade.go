package operator

import (
	"context"
	"strconv"

	"github.com/urfave/cli/v2"

	"cohort/cli/report"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) upgradeCommand() *cli.Command {
	return &cli.Command{
		Name: "upgrade", Usage: "check and finish a rolling upgrade", HideHelp: true,
		Subcommands: []*cli.Command{p.upgradeStatusCommand(), p.upgradeFinishCommand()},
	}
}

func (p *program) upgradeStatusCommand() *cli.Command {
	const summary = "show the upgrade status, and how long a downgrade remains possible"
	return p.Command("status", "", summary, session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		u, err := upgradeOf(c.Context, api)
		if err != nil {
			return err
		}
		return p.showUpgrade(u)
	})
}

func (p *program) upgradeFinishCommand() *cli.Command {
	const summary = "enable the new release's features; a downgrade is then no longer possible"
	c := p.Command("finish", "", summary, session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		u, err := upgradeOf(c.Context, api)
		if err != nil {
			return err
		}
		if u.Pending() {
			if u, err = api.FinishUpgrade(c.Context); err != nil {
				return err
			}
		}
		return p.showUpgrade(u)
	})
	c.Description = `The cluster uses new data formats only after the upgrade is finished. Without this command, the
upgrade finishes automatically 24 hours after the last coordinator starts running the new
release. The upgrade also does not finish while any worker is too old to run the new release's
tasks.`
	return c
}

// upgradeOf returns the upgrade status. The order of the requests matters: a coordinator that has just started knows the feature
// level only once it has a leader. Listing the workers waits for a leader, so that request comes first.
func upgradeOf(ctx context.Context, api *client.Client) (wire.Upgrade, error) {
	nodes, err := api.Nodes(ctx)
	if err != nil {
		return wire.Upgrade{}, err
	}
	workers := make([]*wire.Node, len(nodes))
	for k := range nodes {
		workers[k] = &nodes[k].Node
	}
	s, err := api.Status(ctx)
	if err != nil {
		return wire.Upgrade{}, err
	}
	all, err := api.Coordinators(ctx)
	return wire.UpgradeOf(s.Level, all).WithWorkers(workers), err
}

func (p *program) showUpgrade(u wire.Upgrade) error {
	if p.Format == "json" {
		return p.PrintJSON(u)
	}
	rows := [][]string{{"feature level", strconv.Itoa(u.Level)}, {"upgrade", report.UpgradeText(u)}}
	return p.PrintTable("KEY | VALUE", rows)
}
