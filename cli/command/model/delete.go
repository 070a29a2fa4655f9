package model

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/modelref"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) modelDeleteCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.IntFlag{Name: "keep", Value: -1, Usage: "delete all unused versions except the newest `N`"},
		&cli.BoolFlag{Name: "all", Usage: "delete every version of a stopped model, including the production version"},
		session.ReasonFlag(),
	)
	c := p.Command("delete", "MODEL", "delete a model version, or all old versions", flags, p.deleteModel)
	c.Description = `MODEL is NAME@VERSION, or NAME with --keep. A version is not deleted if it is in production or
staging, has an alias, is the rollback target, or a running job is about to promote it.
However, if you name an external version (one
that an MLflow client registered), it is deleted regardless of its stage, together with its
aliases. A deleted version remains in the model's history, and its number is not reused.

To retire a model, delete its schedule, stop its deployment, and pass NAME with --all.`
	return c
}

func (p *program) deleteModel(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	ref := c.Args().First()
	if c.Bool("all") {
		return p.deleteAllVersions(c, api, ref)
	}
	if keep := c.Int("keep"); keep >= 0 {
		return p.pruneVersions(c.Context, api, ref, keep, c.String("reason"))
	} else if c.IsSet("keep") {
		return exitcode.Usagef("--keep is %d; want 0 or more", keep)
	}
	v, err := findExactVersion(c.Context, api, ref)
	if err != nil {
		return err
	}
	out, err := api.DeleteVersion(c.Context, wire.DeleteVersion{Model: v.Model, Version: v.Version, Reason: c.String("reason")})
	if err != nil {
		return err
	}
	return p.ModelChanged(out, "%s deleted", modelref.RefOf(&v.ModelVersion))
}

func (p *program) deleteAllVersions(c *cli.Context, api *client.Client, name string) error {
	if c.IsSet("keep") || strings.Contains(name, "@") {
		return exitcode.Usagef("--all requires a model NAME without a version, and cannot be combined with --keep")
	}
	out, err := api.DeleteVersion(c.Context, wire.DeleteVersion{Model: name, All: true, Reason: c.String("reason")})
	if err != nil {
		return err
	}
	return p.ModelChanged(out, "all versions of %s deleted", name)
}

// pruneVersions deletes a model's unused versions, but spares the given number of the newest ones. It skips a version
// that comes into use before it is deleted.
func (p *program) pruneVersions(ctx context.Context, api *client.Client, name string, keep int, reason string) error {
	m, _, err := api.Model(ctx, name, 0, 0)
	if err != nil && (name == "" || strings.Contains(name, "@")) {
		return exitcode.Usagef("--keep requires a model NAME without a version, not %q", name)
	}
	if err != nil {
		return err
	}
	deleted := []wire.ModelVersion{}
	for _, v := range deletableVersions(m, keep) {
		_, err := api.DeleteVersion(ctx, wire.DeleteVersion{Model: v.Model, Version: v.Version, Reason: reason})
		if reply, ok := errors.AsType[*wire.Error](err); ok && (reply.Code == wire.CodeConflict || reply.Code == wire.CodeNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		deleted = append(deleted, v)
	}
	idOf := func(v wire.ModelVersion) string { return modelref.RefOf(&v) }
	return session.PrintList(p.Session, deleted, idOf, "DELETED | STAGE | AUC", func(v wire.ModelVersion) []string {
		return []string{modelref.RefOf(&v), string(v.Stage), versionAUC(&v)}
	})
}

// deletableVersions lists a model's unused versions, oldest first. It leaves out the given number of the newest ones.
// That number applies separately to external versions, so that they never cause a trained version to be deleted.
func deletableVersions(m wire.ModelView, keep int) (free []wire.ModelVersion) {
	newer := map[bool]int{}
	for _, v := range slices.Backward(m.List) {
		idle := v.Stage == wire.Development || v.Stage == wire.Archived
		if !idle || v.Version == m.Previous || aliasesOf(m.Model, v.Version) != "" {
			continue
		}
		newer[v.External != nil]++
		if newer[v.External != nil] > keep {
			free = append(free, v)
		}
	}
	slices.Reverse(free)
	return free
}
