package model

import (
	"context"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/modelref"
	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// findExactVersion is like LookUp, but requires ref to include a version.
func findExactVersion(ctx context.Context, api *client.Client, ref string) (v wire.VersionView, err error) {
	_, version, err := modelref.SplitAnyRef(ref)
	if err != nil {
		return v, err
	}
	if version == "" {
		return v, exitcode.Usagef("%q does not name a version: want NAME@VERSION", ref)
	}
	return modelref.LookUp(ctx, api, ref)
}

func (p *program) modelNoteCommand() *cli.Command {
	c := p.Command("note", "MODEL TEXT", "set a model version's notes", session.ClientFlags(modelCheckFlag()), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		v, err := findExactVersion(c.Context, api, c.Args().First())
		if err != nil {
			return err
		}
		text := c.Args().Get(1)
		out, err := api.SetNotes(c.Context, wire.SetModel{Model: v.Model, Version: v.Version, Notes: &text, CheckIndex: uint64(c.Uint("check-index"))})
		if err != nil {
			return err
		}
		return p.ModelChanged(out, "%s noted", modelref.RefOf(&v.ModelVersion))
	})
	c.Description = "MODEL is NAME@VERSION. TEXT replaces the current notes. The model's history keeps the old notes."
	return c
}

func (p *program) modelAliasCommand() *cli.Command {
	drop := &cli.BoolFlag{Name: "drop", Usage: "remove the alias"}
	const summary = "set or remove an alias for a model version"
	c := p.Command("alias", "MODEL ALIAS", summary, session.ClientFlags(drop, modelCheckFlag()), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		q := wire.SetModel{Alias: c.Args().Get(1), Drop: c.Bool("drop"), CheckIndex: uint64(c.Uint("check-index"))}
		if q.Drop {
			if q.Model, _, err = modelref.SplitRef(c.Args().First()); err != nil {
				return err
			}
		} else {
			v, err := findExactVersion(c.Context, api, c.Args().First())
			if err != nil {
				return err
			}
			q.Model = v.Model
			q.Version = v.Version
		}
		out, err := api.SetAlias(c.Context, q)
		if err != nil {
			return err
		}
		if q.Drop {
			return p.ModelChanged(out, "%s@%s dropped", q.Model, q.Alias)
		}
		return p.ModelChanged(out, "%s@%s is %s@%d", q.Model, q.Alias, q.Model, q.Version)
	})
	c.Description = "MODEL is NAME@VERSION. If the alias already exists, it is moved to that version. With --drop, MODEL can be just NAME."
	return c
}
