package login

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/apitoken"
	"cohort/cli/session"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// replaceBootstrapToken exchanges the bootstrap admin token, from the first coordinator's admin.token file, for a
// personal admin token. Its last two arguments are the bootstrap token and the name of its holder. The new token is
// saved before the bootstrap token is revoked, so that an interrupted login can be repeated. A static admin token is
// not revoked.
func (p *program) replaceBootstrapToken(c *cli.Context, addrs []string, first, name string) (me wire.WhoAmI, err error) {
	own, err := p.ownAdminToken(c, p.ConnectAs(first, addrs...), addrs, name)
	if err != nil {
		return me, err
	}
	api := p.ConnectAs(own, addrs...)
	if me, err = api.WhoAmI(c.Context); err != nil { // verify the new token
		return me, err
	}
	if err := p.SaveLogin(session.SavedLogin{Addr: strings.Join(addrs, ","), Token: own}); err != nil {
		return me, err
	}
	if name == access.StaticAdmin {
		return me, nil
	}
	id := tokenID(first)
	_, err = api.RevokeToken(c.Context, id)
	if reply, ok := errors.AsType[*wire.Error](err); err == nil || (ok && reply.Code == wire.CodeNotFound) {
		return me, nil
	}
	return me, fmt.Errorf("you are logged in, but revoking the bootstrap admin token failed, so that token may still be valid; log in again or run \"cohort token revoke %s\": %w", id, err)
}

// ownAdminToken returns the personal admin token that an interrupted login already saved, or creates a new token.
func (p *program) ownAdminToken(c *cli.Context, api *client.Client, addrs []string, by string) (string, error) {
	l, err := p.ReadLogins()
	if err != nil {
		return "", err
	}
	if kept := l.LoginTo(strings.Join(addrs, ",")).Token; kept != "" {
		all, err := api.Tokens(c.Context)
		if err != nil || slices.ContainsFunc(all, func(t wire.Token) bool {
			return t.ID == tokenID(kept) && t.By == by && t.Role == wire.AccessAdmin && t.Expires == 0
		}) {
			return kept, err
		}
	}
	own, _, err := apitoken.NewToken(c, api, wire.Token{Name: p.Actor(), Role: wire.AccessAdmin})
	return own, err
}

// tokenID returns the ID under which the cluster lists a token.
func tokenID(text string) string {
	secret, _ := access.ParseToken(text)
	return access.TokenID(access.HashSecret(secret))
}
