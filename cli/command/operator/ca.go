package operator

import (
	"encoding/pem"
	"time"

	"github.com/urfave/cli/v2"

	"cohort/cli/apitoken"
	"cohort/cli/exitcode"
	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/coordinator/wire"
)

func (p *program) joinTokenCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "role", Value: string(wire.RoleWorker), Usage: "`ROLE` of the joining node: worker or coordinator"},
		&cli.StringFlag{Name: "name", Usage: "restrict the token to the node with this `ID` (default: any node)"},
		&cli.StringFlag{Name: "ttl", Value: "1h", Usage: "`DURATION` until the token expires"})
	c := p.Command("join-token", "", "create a token that lets a node join the cluster", flags, func(c *cli.Context) error {
		role := wire.Role(c.String("role"))
		if role != wire.RoleWorker && role != wire.RoleCoordinator {
			return exitcode.Usagef("--role %q: want worker or coordinator", role)
		}
		name := "join as " + string(role)
		return apitoken.CreateToken(p.Session, c, wire.Token{Name: name, Role: wire.AccessNode, Node: role, NodeID: c.String("name")})
	})
	c.Description = `Refer to the token in the node's configuration file, as join_token: "file:PATH" or "env:NAME".
The node needs the token only once, to obtain a certificate. The certificate is renewed
automatically.`
	return c
}

func (p *program) caCommand() *cli.Command {
	return &cli.Command{
		Name: "ca", Usage: "show and rotate the cluster's certificate authority (CA)", HideHelp: true,
		Subcommands: []*cli.Command{p.caShowCommand(), p.caRotateCommand()},
	}
}

func (p *program) caShowCommand() *cli.Command {
	const summary = "print the CA certificates that clients must trust, in PEM format"
	return p.Command("show", "", summary, session.ClientFlags(), func(c *cli.Context) error {
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		ca, err := api.Authorities(c.Context)
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.PrintJSON(ca)
		}
		for _, a := range ca.Authorities {
			p.Printf("%s", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.Cert}))
		}
		return nil
	})
}

func (p *program) caRotateCommand() *cli.Command {
	flags := session.ClientFlags(&cli.StringFlag{
		Name: "grace", Value: "90d", Usage: "keep trusting the previous CA for this `DURATION` (minimum 10m)",
	})
	c := p.Command("rotate", "", "replace the CA and the gossip encryption key", flags, func(c *cli.Context) error {
		grace, err := apitoken.ParseLifetime(c, "grace")
		if err != nil || grace == 0 {
			return exitcode.Usagef("--grace %q is not a duration such as 10m or 90d", c.String("grace"))
		}
		api, err := p.Client(c)
		if err != nil {
			return err
		}
		r, err := api.RotateAuthority(c.Context, grace)
		if err != nil {
			return err
		}
		if p.Format == "json" {
			return p.PrintJSON(r)
		}
		p.Inform("nodes will have new certificates within a minute; they trust the previous CA until %s, and tokens stay valid",
			humanize.FormatMinute(time.Now().Add(grace).UnixMilli()))
		return nil
	})
	c.Description = `The cluster stays available during the rotation. A node that is offline for longer than --grace
needs a new join token. Tokens and logins stay valid. If a key was stolen, use --grace 10m, and
replace all tokens, because a client trusts the CA that its token names.`
	return c
}
