package oidc

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	gooidc "github.com/coreos/go-oidc/v3/oidc"

	"cohort/coordinator/wire"
)

// identify extracts the user's name and roles from a verified token.
func (v *Verifier) identify(token *gooidc.IDToken) (User, error) {
	var claims struct {
		Email             string `json:"email"`
		EmailVerified     any    `json:"email_verified"` // some providers send a string instead of a boolean
		PreferredUsername string `json:"preferred_username"`
		AuthorizedParty   string `json:"azp"`
	}
	all := map[string]json.RawMessage{}
	if err := errors.Join(token.Claims(&claims), token.Claims(&all)); err != nil {
		return User{}, fmt.Errorf("cannot decode the ID token's claims: %s", Sanitize(err.Error()))
	}
	if claims.AuthorizedParty != "" && claims.AuthorizedParty != v.config.ClientID {
		return User{}, fmt.Errorf("the ID token was issued to another client, %q", Sanitize(claims.AuthorizedParty))
	}
	if claims.EmailVerified == false || claims.EmailVerified == "false" {
		claims.Email = "" // users can put any unverified address in their profile
	}
	p := User{Subject: token.Subject, Until: time.Now().Add(v.config.lifetime())}
	for _, name := range []string{claims.Email, claims.PreferredUsername, token.Subject} {
		if p.Name == "" && isName(name) {
			p.Name = name
		}
	}
	if p.Name == "" {
		return User{}, errors.New("the ID token does not identify a user: the claims \"email\", \"preferred_username\" and \"sub\" are missing or contain spaces")
	}
	roles, err := v.findRoles(p.Name, all)
	if err != nil {
		return p, err
	}
	p.Role = roles[0]
	p.Also = wire.ListRoles(roles[1:]...)
	return p, nil
}

// maxName is the maximum length of a name in bytes. It equals OpenID Connect's limit for a subject.
const maxName = 255

func isName(name string) bool {
	return name != "" && len(name) <= maxName && !strings.ContainsFunc(name, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
}

func (v *Verifier) findRoles(name string, claims map[string]json.RawMessage) ([]wire.Access, error) {
	key := v.config.GroupsClaim
	if key == "" {
		key = defaultGroupsClaim
	}
	claim, ok := claims[key]
	if !ok && isClaimOmitted(claims, key) {
		return v.findAppRoles(name, claims)
	}
	if !ok {
		return nil, fmt.Errorf("%w: the ID token does not list the groups of %s: configure the provider to add the claim %q, or set login.groups_claim to another claim", ErrNoRole, name, key)
	}
	groups, err := parseGroups(claim)
	if err != nil {
		return nil, fmt.Errorf("%w: the claim %q in the ID token of %s %w", ErrNoRole, key, name, err)
	}
	roles := v.config.rolesOf(groups)
	if len(roles) == 0 {
		return nil, fmt.Errorf("%w: %s is not in a group that may log in: the user's groups are %s; the allowed groups are %s", ErrNoRole, name, listGroups(groups), listGroups(sortedGroups(v.config.Groups)))
	}
	return roles, nil
}
