package state_test

import (
	"maps"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/wire"
)

// drawTrainedModel returns the name of a model that pipelines register. One name dominates, so that it gets a long history.
func (g *generator) drawTrainedModel() string { return draw(g, rasch, rasch, rasch, "second") }

func (g *generator) drawModelName() string {
	return draw(g, g.drawTrainedModel(), "external", "imported")
}

func (g *generator) drawVersion() *wire.ModelVersion { return drawRecord(g, g.view().AllVersions()) }

func (g *generator) drawModelStage() wire.ModelStage {
	return draw(g, wire.Production, wire.Production, wire.Production, wire.Staging, wire.Archived, wire.Development)
}

func (g *generator) promote() {
	v := g.drawVersion()
	g.request(wire.CmdPromote, wire.Promote{
		Model: v.Model, Version: v.Version, Stage: g.drawModelStage(),
		Force: !g.oneIn(4), Admin: true, Reason: "needed", ArchiveExternal: g.oneIn(2),
	})
}

// rollBack rolls a model back through its deployment if it has traffic, and otherwise in the registry.
func (g *generator) rollBack() {
	model := g.drawTrainedModel()
	if d, ok := g.view().Deployment(nil, model); ok && len(d.Routes) > 0 {
		g.request(wire.CmdMoveTraffic, wire.MoveTraffic{Model: model, Rollback: true})
		return
	}
	c := back(draw(g, 0, 0, g.drawVersion().Version))
	c.Model = model
	g.request(wire.CmdPromote, c)
}

// changeProduction rolls a model back if it has a previous version, and otherwise forces one of its versions into production.
func (g *generator) changeProduction(model string) {
	c := back(0)
	if m, ok := g.view().Model(nil, model); ok && m.Previous == 0 {
		version := drawRecord(g, g.view().Versions(nil, model)).Version
		c = wire.Promote{Version: version, Stage: wire.Production, Force: true, Admin: true, Reason: "needed"}
	}
	c.Model = model
	g.request(wire.CmdPromote, c)
}

func (g *generator) editVersion() {
	v := g.drawVersion()
	switch g.random.IntN(4) {
	case 0:
		g.request(wire.CmdSetModel, wire.SetModel{Model: v.Model, Version: v.Version, Alias: "champion", Drop: g.oneIn(3)})
	case 1:
		g.request(wire.CmdTagModel, wire.TagModel{Model: v.Model, Version: draw(g, 0, v.Version), Key: "team", Value: draw(g, nil, new("a"))})
	default:
		g.request(wire.CmdDeleteVersion, wire.DeleteVersion{Model: v.Model, Version: v.Version, All: g.oneIn(5)})
	}
}

func (g *generator) editModel() {
	name := drawRecord(g, g.view().Models(nil)).Name
	switch g.random.IntN(3) {
	case 0:
		g.request(wire.CmdDescribeModel, wire.DescribeModel{Model: name, Description: g.newID("text")})
	case 1:
		g.request(wire.CmdRenameModel, wire.RenameModel{Model: name, To: draw(g, g.drawModelName(), g.newID("renamed"))})
	default:
		g.request(wire.CmdDeleteModel, wire.DeleteModel{Model: name})
	}
}

func (g *generator) addExternalVersion() {
	name := g.drawModelName()
	g.request(wire.CmdCreateModel, wire.CreateModel{Model: name})
	g.request(wire.CmdAddVersion, copyOf(name, draw(g, 0, g.drawVersion().Version)))
}

func (g *generator) importModel() {
	name := g.drawModelName()
	model := wire.ImportModel{CreateModel: wire.CreateModel{Model: name}}
	if old, ok := g.view().Model(nil, name); ok {
		model.CheckIndex = old.ModifyIndex
	}
	g.request(wire.CmdImportModel, model)

	version := wire.ImportVersion{AddVersion: external(name), Version: draw(g, 1, 3), Stage: g.drawModelStage()}
	if old, ok := g.view().Version(nil, name, version.Version); ok {
		version.CheckIndex = old.ModifyIndex
	}
	g.request(wire.CmdImportVersion, version)
}

// deploymentOf returns the command that starts the replicas of a version.
func (g *generator) deploymentOf(v *wire.ModelVersion, spec jobfile.DeploySpec) wire.StartDeployment {
	_, key := signer()
	j, stages, err := expand.Serve(v, key.Public, spec, g.newID("serve"))
	g.check(err)
	return wire.StartDeployment{Model: v.Model, Version: v.Version, Spec: spec, Job: j, Stages: stages}
}

func (g *generator) deploy() {
	spec := jobfile.DefaultDeploy()
	spec.Replicas = draw(g, 1, 2, 3)
	spec.Strategy = draw(g, "canary", "blue-green")
	c := g.deploymentOf(drawRecord(g, g.view().Versions(nil, g.drawTrainedModel())), spec)
	c.Auto = !g.oneIn(3)
	c.Default = g.oneIn(4)
	c.Rollback = g.oneIn(5)
	c.Force = !c.Rollback && !g.oneIn(4)
	c.Admin = true
	c.Reason = "needed"
	c.FromJob = draw(g, "", "", g.drawJob().ID)
	g.request(wire.CmdStartDeployment, c)
}

// drawDeploySettings returns the deploy section of a submitted job file, or nil.
func (g *generator) drawDeploySettings() *wire.DeploySettings {
	if !g.oneIn(4) {
		return nil
	}
	spec := jobfile.DefaultDeploy()
	spec.Replicas = draw(g, 1, 2, 3)
	start := g.deploymentOf(g.drawVersion(), spec)
	start.Auto = true
	return &wire.DeploySettings{Model: start.Model, Spec: spec, AtPromotion: g.oneIn(3), Start: &start}
}

// controlDeployment moves traffic, or stops one or all versions.
func (g *generator) controlDeployment() {
	d := drawRecord(g, g.view().Deployments(nil))
	version := draw(g, slices.Sorted(maps.Keys(d.Jobs))...)
	if g.oneIn(2) {
		g.request(wire.CmdStopDeployment, wire.StopDeployment{Model: d.Model, Version: draw(g, 0, version), ByUser: true})
		return
	}
	routes := draw(g, all(version), split(d.Base(), 80, version))
	g.request(wire.CmdMoveTraffic, wire.MoveTraffic{Model: d.Model, Routes: routes, Force: g.oneIn(2), Admin: true, Reason: "needed"})
}
