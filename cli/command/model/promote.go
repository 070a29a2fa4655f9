package model

import (
	"errors"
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
	c.Description = `MODEL is NAME@VERSION or NAME. NAME alone selects the latest version that is not a researcher's.
A rolled-back version enters production only if you name it. During a rollout, no other version
can enter production (exit code 5). The command moves no traffic.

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
	api, v, err := modelref.VersionToRelease(p.Session, c, wire.Latest)
	if err != nil {
		return err
	}
	isRelease := stage == wire.Production && v.External == nil
	var before rollout.Release
	if isRelease {
		if err := modelref.CheckNotRolledBack(c.Context, api, c.Args().First(), &v.ModelVersion); err != nil {
			return err
		}
		before = rollout.ReadRelease(c.Context, api, v.Model)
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
	if isRelease {
		rollout.ReportRelease(c.Context, p.Session, api, before)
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
		&cli.BoolFlag{Name: "traffic", Usage: "shift all traffic to that version, even if the rolled-back version has none"},
		session.ReasonFlag(), modelCheckFlag(),
	)
	c := p.Command("rollback", "MODEL", "roll production back to an earlier production version", flags, p.rollBackModel)
	c.Description = `MODEL is NAME@VERSION or NAME. NAME alone selects the previous production version. But if a canary
has traffic, NAME alone only cancels that canary, unless you pass --traffic.

Gates are not checked again. The rollout of any other version is cancelled. If the serving version
is rolled back, the traffic moves too, and the command waits until it has moved.`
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
	q := wire.Promote{
		Model: name, Rollback: true, Traffic: c.Bool("traffic"), Reason: c.String("reason"), CheckIndex: uint64(c.Uint("check-index")),
	}
	if version != "" {
		v, err := api.Version(c.Context, name, version)
		if err != nil {
			return err
		}
		q.Version = v.Version
	}
	before := rollout.ReadRelease(c.Context, api, name)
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
	_, err = rollout.AwaitRollback(c.Context, p.Session, api, name)
	rollout.ReportRelease(c.Context, p.Session, api, before)
	refused, ok := errors.AsType[*wire.Error](err)
	isUndeployed := ok && refused.Code == wire.CodeNotFound
	if err != nil && !isUndeployed {
		return err
	}
	p.warnIfNoTraffic(c, api, &v.ModelVersion)
	return nil
}
