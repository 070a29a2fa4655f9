package deploy

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func replicasFlag() cli.Flag { return &cli.UintFlag{Name: "replicas", Usage: "run `N` replicas"} }

func cacheSizeFlag() cli.Flag {
	return &cli.UintFlag{Name: "cache-mb", Usage: "size of each replica's cache of knowledge states in `MIB`; 0 selects the worker's shared cache"}
}

func (p *program) deployScaleCommand() *cli.Command {
	flags := session.ClientFlags(replicasFlag(), cacheSizeFlag(), deployCheckFlag())
	c := p.Command("scale", "MODEL", "change the number of replicas or their cache size", flags, p.deployScale)
	c.Description = `The command never changes which version is serving. It does not wait for new replicas; "cohort
deploy status" shows when they are ready. A running replica keeps its cache size until it restarts.
Versions that scheduled runs deploy later keep the new settings.

Exit codes: 0 the settings are stored, 4 the model is not deployed, 5 the model is stopped or a
rollout is in progress.`
	return c
}

func (p *program) deployScale(c *cli.Context) error {
	if !c.IsSet("replicas") && !c.IsSet("cache-mb") {
		return exitcode.Usagef("needs --replicas or --cache-mb")
	}
	if name, _, hasVersion := strings.Cut(c.Args().First(), "@"); hasVersion {
		return exitcode.Usagef("only the serving version can be scaled, so name the model without a version: %s", name)
	}
	api, d, err := p.deployment(c)
	if err != nil {
		return err
	}
	if err := checkScalable(d); err != nil {
		return err
	}
	spec, err := applyDeployFlags(c, d.Spec)
	if err != nil {
		return err
	}
	// Starting the serving version only changes its settings. The index ensures that it is still the serving version.
	out, err := api.StartDeployment(c.Context, d.Model, wire.DeployRequest{Version: d.Base(), Spec: spec, CheckIndex: expectedIndex(c, d)})
	if err != nil {
		return err
	}
	if spec.CacheMB != d.Spec.CacheMB {
		p.Inform("the new cache size applies to each replica when it next starts")
	}
	return p.ModelChanged(out, "%s@%d is scaled to %s", d.Model, d.Base(), humanize.Plural(spec.Replicas, "replica"))
}

// checkScalable returns an error unless a single version has all traffic, and no other version is being rolled out.
func checkScalable(d wire.DeploymentView) error {
	var text string
	switch {
	case d.Next != 0:
		text = fmt.Sprintf(`version %d is being rolled out; wait for the rollout, or end it with "cohort deploy promote" or "cohort deploy rollback"`, d.Next)
	case len(d.Routes) == 0:
		text = `no version is serving; deploy a version with "cohort deploy start"`
	case len(d.Routes) > 1:
		text = "several versions share its traffic; move all traffic to one version first"
	default:
		return nil
	}
	return &exitcode.Error{Code: exitcode.Conflict, Text: fmt.Sprintf("cannot scale model %s: %s", d.Model, text)}
}
