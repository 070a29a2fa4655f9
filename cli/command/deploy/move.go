package deploy

import (
	"context"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/modelref"
	"cohort/cli/rollout"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) deployPromoteCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.UintFlag{Name: "percent", Value: 100, Usage: "`PERCENT` of traffic for the new version; the current version keeps the rest"},
		&cli.BoolFlag{Name: "force", Usage: "proceed even if the version failed its quality gates (admin only; requires --reason)"},
		session.ReasonFlag(), deployCheckFlag(),
	)
	c := p.Command("promote", "MODEL", "shift traffic to the version that is being rolled out", flags, p.deployPromote)
	c.Description = `At 100 percent, the version is also promoted to production in the same atomic change. The version
must pass its gates (otherwise the exit code is 3), and it must have been evaluated against the
current production version (otherwise the exit code is 5). A lower percentage turns off the
automatic rollout, so you must also shift the remaining traffic manually. It also requires the
version to pass its gates, except for "improvement".`
	return c
}

func (p *program) deployPromote(c *cli.Context) error {
	model := c.Args().First()
	percent := int(c.Uint("percent"))
	if percent < 1 || percent > 100 {
		return exitcode.Usagef("--percent %d: want 1 to 100", percent)
	}
	if err := modelref.CheckForceHasReason(c); err != nil {
		return err
	}
	api, d, err := p.deployment(c)
	if err != nil {
		return err
	}
	q := wire.TrafficRequest{Force: c.Bool("force"), Reason: c.String("reason"), CheckIndex: expectedIndex(c, d)}
	move := api.PromoteDeployment
	if percent < 100 {
		move = api.MoveTraffic
		if q.Routes, err = splitRoutes(d, percent); err != nil {
			return err
		}
	}
	out, err := move(c.Context, model, q)
	if err != nil {
		return err
	}
	return p.ModelChanged(out, "%s@%d has %d %% of the traffic", model, d.Next, percent)
}

// expectedIndex returns the ModifyIndex that the deployment must still have when the command's write is applied. That is
// --check-index if it is set, and otherwise the index of d. If two commands race, the second gets a conflict.
func expectedIndex(c *cli.Context, d wire.DeploymentView) uint64 {
	if c.IsSet("check-index") {
		return uint64(c.Uint("check-index"))
	}
	return d.ModifyIndex
}

// splitRoutes returns routes that give a percentage of the traffic to the version that is being rolled out.
func splitRoutes(d wire.DeploymentView, percent int) ([]wire.Route, error) {
	for _, r := range d.Routes {
		if r.Version != d.Next && d.Next != 0 {
			return []wire.Route{{Version: r.Version, Percent: 100 - percent}, {Version: d.Next, Percent: percent}}, nil
		}
	}
	return nil, &exitcode.Error{Code: exitcode.Conflict, Text: fmt.Sprintf("cannot split traffic: model %s has no rollout in "+
		"progress, or no other version is serving; start a rollout with \"cohort deploy start\"", d.Model)}
}

func (p *program) deployRollbackCommand() *cli.Command {
	const summary = "shift all traffic back to the previous version"
	c := p.Command("rollback", "MODEL", summary, session.ClientFlags(session.ReasonFlag(), deployCheckFlag()), func(c *cli.Context) error {
		api, d, err := p.deployment(c)
		if err != nil {
			return err
		}
		q := wire.TrafficRequest{Reason: c.String("reason"), CheckIndex: expectedIndex(c, d)}
		before := rollout.ReadRelease(c.Context, api, d.Model)
		out, err := api.RollBackDeployment(c.Context, d.Model, q)
		if err != nil {
			return err
		}
		defer rollout.ReportRelease(c.Context, p.Session, api, before)
		d, err = rollout.AwaitRollback(c.Context, p.Session, api, d.Model)
		if err != nil {
			return err
		}
		return p.ModelChanged(out, "%s: %s", d.Model, rollout.TrafficOf(d.Routes))
	})
	c.Description = `The previous version also returns to production, and its gates are not checked again. A rollout
that is in progress is canceled instead. Replicas without traffic stop after a minute. The command
prints the traffic, the production version, and the versions that it has rolled back.

Each further rollback goes one version further back, skipping rolled-back versions. If that
version has no replicas, the command starts them and waits until the traffic has moved.`
	return c
}

func (p *program) deployStopCommand() *cli.Command {
	const summary = "stop the replicas of a model or of one version"
	c := p.Command("stop", "MODEL", summary, session.ClientFlags(session.ReasonFlag(), deployCheckFlag()), func(c *cli.Context) error {
		name, version, err := modelref.SplitRef(c.Args().First())
		if err != nil {
			return err
		}
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		q := wire.UndeployRequest{Reason: c.String("reason"), CheckIndex: uint64(c.Uint("check-index"))}
		if version != "" {
			v, err := api.Version(c.Context, name, version)
			if err != nil {
				return err
			}
			q.Version = v.Version
		}
		before, _, err := api.Deployment(c.Context, name, 0, 0)
		if err != nil {
			return err
		}
		out, err := api.StopDeployment(c.Context, name, q)
		if err != nil {
			return err
		}
		if before.Default && q.Version == 0 {
			if err := p.reportDefault(c.Context, api); err != nil {
				return err
			}
		}
		return p.ModelChanged(out, "%s stopped", c.Args().First())
	})
	c.Description = `MODEL is NAME to stop all versions, or NAME@VERSION to stop one version. A single version can be
stopped only if it receives no traffic. Stopping a version during its rollout counts as a rollback.

Scheduled runs still train and promote a stopped model, but do not deploy it. To serve it again,
run "cohort deploy start", or submit its job file.

A stopped default model stays the default if the next model belongs to another course.`
	return c
}

// reportDefault prints which model is now the default, if any model serves. It is called after the default model was stopped.
func (p *program) reportDefault(ctx context.Context, api *client.Client) error {
	all, err := api.Deployments(ctx)
	if err != nil {
		return err
	}
	isAnyServing := slices.ContainsFunc(all, func(d wire.DeploymentView) bool { return len(d.Routes) > 0 })
	for _, d := range all {
		switch {
		case d.Default && !d.KeepsDefault:
			p.Inform("requests that do not name a model now go to %s", d.Model)
		case d.Default && isAnyServing:
			p.Inform("%s stays the default model, so that its answers do not go to another course; "+
				`to choose another default, run "cohort deploy start NAME --default"`, d.Model)
		}
	}
	return nil
}
