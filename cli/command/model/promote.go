package model

import (
	"errors"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/modelref"
	"cohort/cli/report"
	"cohort/cli/rollout"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) modelPromoteCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "stage", Value: string(wire.Production), Usage: "target `STAGE`: production, staging, development or archived"},
		&cli.BoolFlag{Name: "force", Usage: "proceed even if the version failed its quality gates (admin only; requires --reason)"},
		session.ReasonFlag(), modelCheckFlag(),
	)
	c := p.Command("promote", "MODEL", "move a model version to production or to another registry stage", flags, p.promoteModel)
	c.Description = `MODEL is NAME@VERSION or NAME. NAME alone selects the latest version.

To enter production, a version must pass its gates (otherwise the exit code is 3), and it must
have been evaluated against the current production version (otherwise the exit code is 5). The
previous production version is archived, and "cohort model rollback" restores it. Promoting an
external version (one that an MLflow client registered) does not replace other versions. Gates
apply to an external version only if it is a copy of a pipeline's version.

--force needs an admin token. "cohort dev" writes that token to its data directory, so add
--token-file cohort-data/admin.token.`
	return c
}

func (p *program) promoteModel(c *cli.Context) error {
	stage := wire.ModelStage(c.String("stage"))
	if !slices.Contains([]wire.ModelStage{wire.Production, wire.Staging, wire.Development, wire.Archived}, stage) {
		return exitcode.Usagef("--stage %q is unknown; known: production, staging, development, archived", stage)
	}
	if err := modelref.CheckForceHasReason(c); err != nil {
		return err
	}
	api, v, err := modelref.Version(p.Session, c, wire.Latest)
	if err != nil {
		return err
	}
	out, err := api.Promote(c.Context, wire.Promote{
		Model: v.Model, Version: v.Version, Stage: stage, Force: c.Bool("force"), Reason: c.String("reason"), CheckIndex: uint64(c.Uint("check-index")),
	})
	if err != nil {
		return report.ReferToGates(err, &v)
	}
	if err := p.ModelChanged(out, "%s is in %s", modelref.RefOf(&v.ModelVersion), stage); err != nil {
		return err
	}
	if stage == wire.Production && v.External == nil {
		p.warnIfNoTraffic(c, api, &v.ModelVersion)
	}
	return nil
}

// warnIfNoTraffic tells the user if a version that was promoted to production has no traffic. Only a deployment moves
// traffic; the registry does not.
func (p *program) warnIfNoTraffic(c *cli.Context, api *client.Client, v *wire.ModelVersion) {
	d, _, err := api.Deployment(c.Context, v.Model, 0, 0)
	if err != nil || len(d.Routes) == 0 || d.Share(v.Version) > 0 {
		return
	}
	p.Inform("version %d still receives the traffic; to shift it, run: cohort deploy start%s %s", d.Base(), p.AddrFlag(c), modelref.RefOf(v))
}

func (p *program) modelRollbackCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.BoolFlag{Name: "traffic", Usage: "also shift all traffic to that version, and start its replicas if necessary"},
		session.ReasonFlag(), modelCheckFlag(),
	)
	c := p.Command("rollback", "MODEL", "roll production back to an earlier production version", flags, p.rollBackModel)
	c.Description = `MODEL is NAME@VERSION or NAME. NAME alone selects the previous production version. Gates are not
checked again. Without --traffic, students stay on the version that is serving. If a version is
rolled back during its own rollout, that rollout is cancelled.`
	return c
}

func (p *program) rollBackModel(c *cli.Context) error {
	name, version, err := modelref.SplitRef(c.Args().First())
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	q := wire.Promote{Model: name, Rollback: true, Reason: c.String("reason"), CheckIndex: uint64(c.Uint("check-index"))}
	if version != "" {
		v, err := api.Version(c.Context, name, version)
		if err != nil {
			return err
		}
		q.Version = v.Version
	}
	out, err := api.Promote(c.Context, q)
	if err != nil {
		return err
	}
	v, err := api.Version(c.Context, name, string(wire.Production))
	if err != nil {
		return err
	}
	if err := p.ModelChanged(out, "%s is in production", modelref.RefOf(&v.ModelVersion)); err != nil {
		return err
	}
	return p.settleTraffic(c, api, &v.ModelVersion)
}

// settleTraffic handles the traffic after a rollback has restored v to production. With --traffic, it moves the traffic
// to v. Otherwise, it warns if another version still receives traffic.
func (p *program) settleTraffic(c *cli.Context, api *client.Client, v *wire.ModelVersion) error {
	d, _, err := api.Deployment(c.Context, v.Model, 0, 0)
	if refused, ok := errors.AsType[*wire.Error](err); ok && refused.Code == wire.CodeNotFound {
		return nil
	}
	if err != nil || len(d.Routes) == 0 || d.Share(v.Version) == 100 {
		return err
	}
	if !c.Bool("traffic") {
		_, err := fmt.Fprintf(p.Err,
			"\nWARNING: the traffic has NOT moved: %s.\nTo move it to version %d, run:\n  cohort model rollback%s --traffic %s\n",
			rollout.TrafficOf(d.Routes), v.Version, p.AddrFlag(c), modelref.RefOf(v))
		return err
	}
	q := wire.TrafficRequest{Reason: c.String("reason")}
	if d.Next != 0 && d.Returning == "" && d.Base() != v.Version {
		if _, err := api.RollBackDeployment(c.Context, v.Model, q); err != nil { // cancels the rollout
			return err
		}
	}
	q.Version = v.Version
	return rollout.RollBackTraffic(p.Session, c, api, v.Model, q)
}
