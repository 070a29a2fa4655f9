// Package apitoken creates API tokens and join tokens.
package apitoken

import (
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/duration"
)

// CreateToken generates a token, registers its hash with the cluster, and prints the token.
func CreateToken(p *session.Session, c *cli.Context, t wire.Token) error {
	life, err := ParseLifetime(c, "ttl")
	if err != nil {
		return err
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	if life > 0 {
		t.Expires = time.Now().Add(life).UnixMilli()
	}
	text, id, err := NewToken(c, api, t)
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(map[string]any{"id": id, "token": text, "expires_ms": t.Expires})
	}
	p.Printf("%s\n", text)
	p.Inform("token %s will not be shown again; to revoke it, run \"cohort token revoke %s\"", id, id)
	return nil
}

// NewToken generates a token, and registers its hash with the cluster.
func NewToken(c *cli.Context, api *client.Client, t wire.Token) (text, id string, err error) {
	authority, err := NewestAuthority(c, api)
	if err != nil {
		return "", "", err
	}
	secret := access.NewSecret()
	t.Hash = access.HashSecret(secret)
	r, err := api.CreateToken(c.Context, t)
	return access.FormatToken(secret, authority), r.ID, err
}

// NewestAuthority returns the ID of the CA that new tokens name, or "" if the cluster has no CA.
func NewestAuthority(c *cli.Context, api *client.Client) (string, error) {
	ca, err := api.Authorities(c.Context)
	if err != nil || len(ca.Authorities) == 0 {
		return "", err
	}
	return ca.Authorities[0].ID, nil
}

// ParseLifetime parses the duration of a flag for which 0 means no expiry. It rejects "0d", which reads like "expires today".
func ParseLifetime(c *cli.Context, flag string) (time.Duration, error) {
	text := c.String(flag)
	d, err := duration.Parse(text)
	if err != nil || d < 0 || (d == 0 && duration.HasDays(text)) {
		return 0, exitcode.Usagef("--%s %q is not a duration such as 8h or 90d", flag, text)
	}
	return d, nil
}
