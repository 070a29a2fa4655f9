package modelref

import (
	"context"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// VersionToRelease is like Version, but refuses a researcher's version unless the argument names it.
func VersionToRelease(p *session.Session, c *cli.Context, otherwise ...string) (*client.Client, wire.VersionView, error) {
	api, v, err := Version(p, c, otherwise...)
	if err != nil {
		return nil, v, err
	}
	_, selector, _ := strings.CutLast(c.Args().First(), "@")
	if refused := v.RefuseUnnamed(); refused != nil && (selector == "" || selector == wire.Latest) {
		return nil, v, refused
	}
	return api, v, nil
}

// VersionToDeploy is like VersionToRelease. For a plain NAME, it returns the version that the cluster has chosen.
func VersionToDeploy(p *session.Session, c *cli.Context) (*client.Client, wire.VersionView, error) {
	api, v, err := VersionToRelease(p, c, string(wire.Staging), string(wire.Production), wire.Latest)
	if err != nil || c.Args().First() != v.Model {
		return api, v, err
	}
	m, _, err := api.Model(c.Context, v.Model, 0, 0)
	if err != nil {
		return nil, v, err
	}
	if m.DefaultVersion != 0 {
		v, err = api.Version(c.Context, v.Model, strconv.Itoa(m.DefaultVersion))
		return api, v, err
	}
	return api, v, CheckNotRolledBack(c.Context, api, c.Args().First(), &v.ModelVersion)
}

// CheckNotRolledBack returns an error if the reference ref, which has selected v, is a plain NAME and v was rolled back.
func CheckNotRolledBack(ctx context.Context, api *client.Client, ref string, v *wire.ModelVersion) error {
	if ref != v.Model {
		return nil
	}
	m, _, err := api.Model(ctx, v.Model, 0, 0)
	if err != nil {
		return err
	}
	if refused := m.RefuseRolledBack(v); refused != nil {
		return refused
	}
	return nil
}
