// Package login implements "cohort login", which saves a cluster's address and token.
package login

import (
	"bufio"
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/urfave/cli/v2"
	"golang.org/x/oauth2"

	"cohort/cli/apitoken"
	"cohort/cli/session"
	"cohort/cli/signin"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

type program struct{ *session.Session }

// Command returns the command "cohort login".
func Command(s *session.Session) *cli.Command { return (&program{s}).loginCommand() }

func (p *program) loginCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.BoolFlag{Name: "device", Usage: "log in using a browser on another device"},
		&cli.StringFlag{Name: "ca", Usage: "trust the cluster's certificate authority (CA) with this `ID` without prompting"})
	c := p.Command("login", "[ADDR]", "log in to a cluster and save the credentials", flags, p.login)
	c.Description = `ADDR is a coordinator's HOST:PORT, or several separated by commas. If you pass --token-file or
set COHORT_TOKEN, that token is saved. Otherwise, your browser opens the cluster's single
sign-on (SSO) provider. Commands without --addr use the most recent login.

The bootstrap token in the file admin.token is valid for only one login. That login exchanges the
bootstrap token for a personal admin token. A static admin token (static_tokens.admin) in
--token-file also yields a personal token, but stays valid.`
	return c
}

func (p *program) login(c *cli.Context) error {
	addr := c.Args().First()
	if addr == "" {
		addr = c.String("addr")
	}
	addrs, err := session.SplitAddresses(session.HostAndPort(addr))
	if err != nil {
		return err
	}
	token := p.Env["COHORT_TOKEN"]
	if path := c.String("token-file"); path != "" {
		if token, err = p.ReadTokenFile(path); err != nil {
			return err
		}
	}
	if token == "" {
		if token, err = p.signIn(c, addrs); err != nil {
			return err
		}
	}
	me, err := p.ConnectAs(token, addrs...).WhoAmI(c.Context)
	if err != nil {
		return err
	}
	if (me.Name == wire.FirstAdmin || me.Name == access.StaticAdmin) && c.String("token-file") != "" {
		me, err = p.replaceBootstrapToken(c, addrs, token, me.Name)
	} else {
		err = p.SaveLogin(session.SavedLogin{Addr: strings.Join(addrs, ","), Token: token})
	}
	if err != nil {
		return err
	}
	if p.Format == "json" {
		return p.PrintJSON(me)
	}
	p.Inform("logged in to %s as %s, role %s", addrs[0], me.Name, me.Role)
	return nil
}

// signIn logs the user in through the cluster's SSO provider, and returns a new token.
func (p *program) signIn(c *cli.Context, addrs []string) (string, error) {
	authority, err := p.trustedCA(c, addrs)
	if err != nil {
		return "", err
	}
	api := client.New(addrs, client.Options{Actor: p.Actor(), Authority: authority, OnTooOld: p.WarnTooOld})
	p.Clients = append(p.Clients, api)
	info, err := api.LoginInfo(c.Context)
	if err != nil {
		return "", err
	}
	if authority != "" { // the previous login may name a CA that has been rotated since
		if authority, err = apitoken.NewestAuthority(c, api); err != nil {
			return "", err
		}
	}
	q := signin.Request{
		Issuer: info.Issuer, ClientID: info.ClientID, Scopes: info.Scopes, CA: info.CA, Device: c.Bool("device"),
		Browser: signin.FindBrowser(func(name string) string { return p.Env[name] }), Out: p.Err.W,
	}
	if info.Exchange {
		q.Exchange = func(ctx context.Context, code oidc.Code) (string, error) {
			r, err := api.LoginCode(ctx, wire.LoginCode(code))
			return r.IDToken, err
		}
		q.Grant = deviceGrant{api}
	}
	r, err := signin.Run(c.Context, q)
	if err != nil {
		return "", err
	}
	secret := access.NewSecret()
	_, err = api.LogIn(c.Context, wire.LoginRequest{IDToken: r.IDToken, Nonce: r.Secret, Hash: access.HashSecret(secret)})
	return access.FormatToken(secret, authority), err
}

// deviceGrant runs the OAuth device flow through the coordinator, which holds the client secret.
type deviceGrant struct{ api *client.Client }

func (g deviceGrant) StartDevice(ctx context.Context) (*oauth2.DeviceAuthResponse, error) {
	r, err := g.api.LoginDevice(ctx)
	if err != nil {
		return nil, err
	}
	d := &oauth2.DeviceAuthResponse{DeviceCode: r.DeviceCode, UserCode: r.UserCode, VerificationURI: r.VerificationURI, Interval: r.Interval}
	if r.ExpiresIn > 0 {
		d.Expiry = time.Now().Add(time.Duration(r.ExpiresIn) * time.Second)
	}
	return d, nil
}

func (g deviceGrant) DeviceToken(ctx context.Context, deviceCode string) (idToken, wait string, err error) {
	r, err := g.api.LoginDeviceToken(ctx, wire.LoginDeviceCode{DeviceCode: deviceCode})
	return r.IDToken, r.Wait, err
}

// trustedCA returns the ID of the cluster's certificate authority. On the first login, it asks the user to
// confirm the ID, as ssh does. The ID is empty if the cluster does not use TLS, or if this machine already trusts the
// cluster's certificate.
func (p *program) trustedCA(c *cli.Context, addrs []string) (string, error) {
	if id := c.String("ca"); id != "" {
		return id, nil
	}
	l, err := p.ReadLogins()
	if err != nil {
		return "", err
	}
	if _, id := access.ParseToken(l.LoginTo(strings.Join(addrs, ",")).Token); id != "" {
		return id, nil
	}
	id, err := access.FindAuthority(c.Context, &net.Dialer{Timeout: 5 * time.Second}, session.HostAndPort(addrs[0]))
	if errors.Is(err, access.ErrPlain) || (err == nil && id == "") {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	p.Err.Printf("This is your first login to %s. Its certificate authority (CA) has the ID\n  %s\nAn admin can check the ID "+
		"with \"cohort operator ca show -o json\". Trust this CA? [y/N] ", addrs[0], id)
	answer, _ := bufio.NewReader(p.In).ReadString('\n') // EOF counts as "no"
	if a := strings.ToLower(strings.TrimSpace(answer)); a != "y" && a != "yes" {
		return "", errors.New("login canceled because the cluster's CA is not trusted; pass --ca ID to trust it without a prompt")
	}
	return id, nil
}
