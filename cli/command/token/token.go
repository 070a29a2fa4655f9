// Package token implements "cohort token", which manages API tokens.
package token

import (
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/apitoken"
	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

type program struct{ *session.Session }

// Command returns the command "cohort token".
func Command(s *session.Session) *cli.Command { return (&program{s}).tokenCommand() }

func (p *program) tokenCommand() *cli.Command {
	return &cli.Command{
		Name: "token", Usage: "create, list and revoke API tokens", HideHelp: true,
		Subcommands: []*cli.Command{p.tokenCreateCommand(), p.tokenListCommand(), p.tokenRevokeCommand()},
	}
}

func (p *program) tokenCreateCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "role", Usage: "`ROLE` of the token: admin, operator, researcher, viewer, teacher or app; required"},
		&cli.StringFlag{Name: "ttl", Value: "90d", Usage: "`DURATION` until the token expires, such as 8h or 90d; 0 means that it never expires"})
	c := p.Command("create", "NAME", "create an API token and print it once", flags, func(c *cli.Context) error {
		role := wire.Access(c.String("role"))
		if role == wire.AccessNode || !slices.Contains(wire.Roles(), role) {
			return exitcode.Usagef("--role %q: want admin, operator, researcher, viewer, teacher or app "+
				"(for a node: cohort operator join-token)", role)
		}
		return apitoken.CreateToken(p.Session, c, wire.Token{Name: c.Args().First(), Role: role})
	})
	c.Description = `NAME identifies the user or application that will use the token. The cluster stores only a hash
of the token. To use the token, set COHORT_TOKEN, pass --token-file, save the token with "cohort
login", or send the HTTP header "Authorization: Bearer TOKEN".`
	return c
}

func (p *program) tokenListCommand() *cli.Command {
	return p.Command("list", "", "list tokens", session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		all, err := api.Tokens(c.Context)
		if err != nil {
			return err
		}
		idOf := func(t wire.Token) string { return t.ID }
		return session.PrintList(p.Session, all, idOf, "ID | NAME | ROLE | EXPIRES | BY", func(t wire.Token) []string {
			role := string(t.Role)
			if t.Node != "" {
				role = strings.TrimSpace("join as " + string(t.Node) + " " + t.NodeID)
			}
			return []string{t.ID, humanize.OneLine(t.Name), humanize.OneLine(role), expiryText(t.Expires), humanize.OneLine(t.By)}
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
		return humanize.FormatMinute(ms)
	}
}

func (p *program) tokenRevokeCommand() *cli.Command {
	return p.Command("revoke", "ID", "revoke a token immediately", session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		if _, err := api.RevokeToken(c.Context, c.Args().First()); err != nil {
			return err
		}
		p.Inform("token %s is revoked", c.Args().First())
		return nil
	})
}
