package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/duration"
)

// token returns the API token from --token-file, COHORT_TOKEN or a saved login, in that order. It returns "" if there
// is none.
func (p *program) token(c *cli.Context) (string, error) {
	if path := c.String("token-file"); path != "" {
		return p.readTokenFile(path)
	}
	if token := p.env["COHORT_TOKEN"]; token != "" {
		return token, nil
	}
	l, err := p.readLogins()
	return l.loginTo(c.String("addr")).Token, err
}

// readTokenFile reads a token from a file; "-" is standard input.
func (p *program) readTokenFile(path string) (string, error) {
	from := p.in
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return "", fmt.Errorf("--token-file: %w", err)
		}
		defer f.Close() //nolint:errcheck // read only
		from = f
	}
	text, err := io.ReadAll(io.LimitReader(from, 1<<16))
	if err != nil {
		return "", fmt.Errorf("--token-file: %w", err)
	}
	if text := strings.TrimSpace(string(text)); text != "" {
		return text, nil
	}
	return "", fmt.Errorf("--token-file: %s is empty", path)
}

func (p *program) tokenCommand() *cli.Command {
	return &cli.Command{
		Name: "token", Usage: "create, list and revoke API tokens", HideHelp: true,
		Subcommands: []*cli.Command{p.tokenCreateCommand(), p.tokenListCommand(), p.tokenRevokeCommand()},
	}
}

func (p *program) tokenCreateCommand() *cli.Command {
	flags := clientFlags(
		&cli.StringFlag{Name: "role", Usage: "`ROLE` of the token: admin, operator, viewer, teacher or app; required"},
		&cli.StringFlag{Name: "ttl", Value: "90d", Usage: "`DURATION` until the token expires, such as 8h or 90d; 0 means that it never expires"})
	c := p.command("create", "NAME", "create an API token and print it once", flags, func(c *cli.Context) error {
		role := wire.Access(c.String("role"))
		if role == wire.AccessNode || !slices.Contains(wire.Roles(), role) {
			return usagef("--role %q: want admin, operator, viewer, teacher or app (for a node: cohort operator join-token)", role)
		}
		return p.createToken(c, wire.Token{Name: c.Args().First(), Role: role})
	})
	c.Description = `NAME identifies the user or application that will use the token. The cluster stores only a hash
of the token. To use the token, set COHORT_TOKEN, pass --token-file, save the token with "cohort
login", or send the HTTP header "Authorization: Bearer TOKEN".`
	return c
}

// createToken generates a token, registers its hash with the cluster, and prints the token.
func (p *program) createToken(c *cli.Context, t wire.Token) error {
	life, err := parseLifetime(c, "ttl")
	if err != nil {
		return err
	}
	api, err := p.client(c)
	if err != nil {
		return err
	}
	if life > 0 {
		t.Expires = time.Now().Add(life).UnixMilli()
	}
	text, id, err := newToken(c, api, t)
	if err != nil {
		return err
	}
	if p.format == "json" {
		return p.printJSON(map[string]any{"id": id, "token": text, "expires_ms": t.Expires})
	}
	p.printf("%s\n", text)
	p.inform("token %s will not be shown again; to revoke it, run \"cohort token revoke %s\"", id, id)
	return nil
}

func newToken(c *cli.Context, api *client.Client, t wire.Token) (text, id string, err error) {
	authority, err := newestAuthority(c, api)
	if err != nil {
		return "", "", err
	}
	secret := access.NewSecret()
	t.Hash = access.HashSecret(secret)
	r, err := api.CreateToken(c.Context, t)
	return access.FormatToken(secret, authority), r.ID, err
}

// newestAuthority returns the ID of the CA that new tokens name, or "" if the cluster has no CA.
func newestAuthority(c *cli.Context, api *client.Client) (string, error) {
	ca, err := api.Authorities(c.Context)
	if err != nil || len(ca.Authorities) == 0 {
		return "", err
	}
	return ca.Authorities[0].ID, nil
}

// parseLifetime parses the duration of a flag for which 0 means no expiry. It rejects "0d", which reads like "expires today".
func parseLifetime(c *cli.Context, flag string) (time.Duration, error) {
	text := c.String(flag)
	d, err := duration.Parse(text)
	if err != nil || d < 0 || (d == 0 && duration.HasDays(text)) {
		return 0, usagef("--%s %q is not a duration such as 8h or 90d", flag, text)
	}
	return d, nil
}

func (p *program) tokenListCommand() *cli.Command {
	return p.command("list", "", "list tokens", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		all, err := api.Tokens(c.Context)
		if err != nil {
			return err
		}
		return printList(p, all, func(t wire.Token) string { return t.ID }, "ID | NAME | ROLE | EXPIRES | BY", func(t wire.Token) []string {
			role := string(t.Role)
			if t.Node != "" {
				role = strings.TrimSpace("join as " + string(t.Node) + " " + t.NodeID)
			}
			return []string{t.ID, oneLine(t.Name), oneLine(role), expiryText(t.Expires), oneLine(t.By)}
		})
	})
}

func expiryText(ms int64) string {
	switch {
	case ms == 0:
		return "never"
	case ms <= time.Now().UnixMilli():
		return "expired"
	default:
		return formatMinute(ms)
	}
}

func (p *program) tokenRevokeCommand() *cli.Command {
	return p.command("revoke", "ID", "revoke a token immediately", clientFlags(), func(c *cli.Context) error {
		api, err := p.client(c)
		if err != nil {
			return err
		}
		if _, err := api.RevokeToken(c.Context, c.Args().First()); err != nil {
			return err
		}
		p.inform("token %s is revoked", c.Args().First())
		return nil
	})
}
