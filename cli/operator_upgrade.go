package cli

import (
	"context"
	"fmt"
	"strconv"

	"github.com/urfave/cli/v2"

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
	return p.command("status", "", "show the upgrade status, and how long a downgrade remains possible", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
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
	c := p.command("finish", "", "enable the new release's features; a downgrade is then no longer possible", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		u, err := upgradeOf(c.Context, api)
		if err == nil {
			err = u.Check() // check on the client, because a leader of the previous release does not support FinishUpgrade
		}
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

// upgradeOf derives the upgrade status from requests that the previous release also supports. The order of the requests
// matters: a coordinator that has just started knows the feature level only once it has a leader. Listing the workers
// waits for a leader, so that request comes first.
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
	if p.format == "json" {
		return p.printJSON(u)
	}
	rows := [][]string{{"feature level", strconv.Itoa(u.Level)}, {"upgrade", upgradeText(u)}}
	return p.printTable("KEY | VALUE", rows)
}

// upgradeText describes an upgrade's status in one line.
func upgradeText(u wire.Upgrade) string {
	blocked := u.Check()
	switch {
	case !u.Pending():
		return "finished"
	case blocked != nil:
		return "under way: " + oneLine(blocked.Error())
	case u.Due == 0:
		return fmt.Sprintf("to feature level %d, not finished: a downgrade to the previous release is still possible", u.Next)
	default:
		return fmt.Sprintf("to feature level %d, not finished: a downgrade to the previous release is possible until %s", u.Next, formatMinute(u.Due))
	}
}
