package oidc

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/storage/secret"
	"cohort/dataplane/support/duration"
)

// Config configures single sign-on (SSO) through an OpenID Connect (OIDC) provider, and maps the provider's groups to
// roles. See `cohort docs authentication`.
type Config struct {
	// Issuer is the provider's issuer URL, exactly as the provider reports it. It must use HTTPS unless the provider runs
	// on the same machine.
	Issuer string `yaml:"issuer"`
	// ClientID is the client ID under which the cluster is registered with the provider.
	ClientID string `yaml:"client_id"`
	// ClientSecret says where to read the OIDC client secret, such as `env:NAME`. A public client has no secret.
	ClientSecret string `yaml:"client_secret"`
	// Scopes lists the scopes to request. By default, cohort requests `openid`, `profile`, `email` and `groups` if the
	// provider supports them.
	Scopes []string `yaml:"scopes"`
	// GroupsClaim is the claim of the ID token that lists the user's groups. Default: `groups`.
	GroupsClaim string `yaml:"groups_claim"`
	// Groups maps each group to a role: `admin`, `operator`, `researcher`, `viewer`, `teacher` or `app`. A user in several
	// groups gets all of their roles.
	Groups map[string]wire.Access `yaml:"groups"`
	// CA is the path of a PEM file with the CAs that may sign the provider's certificate. Default: the system's CAs.
	CA string `yaml:"ca"`
	// Lifetime is how long a login session lasts. The minimum is `1m`. Default: `12h`.
	Lifetime string `yaml:"lifetime"`
	// Page is the URL of this coordinator's web UI, which must be registered with the provider as a redirect URI.
	// Without it, the web UI asks for a token instead.
	Page string `yaml:"page"`
}

const (
	defaultGroupsClaim = "groups"
	defaultLifetime    = 12 * time.Hour
	minLifetime        = time.Minute
)

// userRoles returns the roles that users can have, most privileged first. The node role is not among them.
func userRoles() []wire.Access {
	return []wire.Access{wire.AccessAdmin, wire.AccessOperator, wire.AccessResearcher, wire.AccessViewer, wire.AccessTeacher, wire.AccessApp}
}

// IsZero reports whether the login section is absent, which disables single sign-on.
func (c Config) IsZero() bool { return reflect.ValueOf(c).IsZero() }

// Check calls note for each error in the section, whose configuration key is path. An absent section is valid.
func (c Config) Check(path string, note func(path, format string, args ...any)) {
	if c.IsZero() {
		return
	}
	c.checkIssuer(path+".issuer", note)
	if c.ClientID == "" {
		note(path+".client_id", "is missing: the provider issues it when you register this cluster as a client")
	}
	if c.ClientSecret != "" && !secret.IsReference(c.ClientSecret) {
		note(path+".client_secret", "is a secret and must be given as a reference: %s", secret.Forms)
	}
	for _, s := range c.Scopes {
		if s == "" || strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' }) {
			note(path+".scopes", "contains %q, which is not a valid scope: use a list such as [email, groups]", s)
		}
	}
	if len(c.Groups) == 0 {
		note(path+".groups", "is missing: it maps the provider's groups to roles, such as {research: researcher}")
	}
	for _, group := range sortedGroups(c.Groups) {
		if role := c.Groups[group]; !slices.Contains(userRoles(), role) {
			note(path+".groups."+group, "%q is not a user role; known: %s", role, joinRoles())
		}
	}
	c.checkPage(path+".page", note)
	if c.Lifetime != "" {
		if d, err := duration.Parse(c.Lifetime); err != nil || d < minLifetime {
			note(path+".lifetime", "%q is not a duration of at least one minute, such as 12h", c.Lifetime)
		}
	}
}

// checkIssuer requires HTTPS, because anyone who can impersonate the provider decides who is an admin. Only a provider
// on the same machine may use HTTP.
func (c Config) checkIssuer(path string, note func(path, format string, args ...any)) {
	u, err := url.Parse(c.Issuer)
	switch {
	case c.Issuer == "":
		note(path, "is missing: set it to the URL of an OpenID Connect provider, such as https://login.example.org")
	case err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http"):
		note(path, "is not a URL such as https://login.example.org")
	case u.User != nil || u.RawQuery != "" || u.Fragment != "":
		note(path, "must not contain a user, password, query or fragment")
	case strings.HasSuffix(u.Path, "/.well-known/openid-configuration"):
		note(path, "must not include /.well-known/openid-configuration")
	case u.Scheme == "http" && !isThisMachine(u.Hostname()):
		note(path, "must begin with https:// (http is allowed only for a provider on this machine)")
	}
}

func isThisMachine(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// Validate returns all errors in the section, one per line.
func (c Config) Validate() error {
	var faults []error
	c.Check("login", func(path, format string, args ...any) {
		faults = append(faults, fmt.Errorf("%s %s", path, fmt.Sprintf(format, args...)))
	})
	return errors.Join(faults...)
}

// lifetime returns the session lifetime of a validated section.
func (c Config) lifetime() time.Duration {
	if d, err := duration.Parse(c.Lifetime); err == nil {
		return d
	}
	return defaultLifetime
}

func joinRoles() string {
	var names []string
	for _, r := range userRoles() {
		names = append(names, string(r))
	}
	return strings.Join(names, ", ")
}
