package oidc

import (
	"context"
	"net/url"
	"slices"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// PageURL returns the authorization URL to which the web UI sends users. The web UI adds its own state, nonce and code
// challenge. The URL is empty if login.page is not set or the provider is unavailable.
func (v *Verifier) PageURL(ctx context.Context) string {
	if v.config.Page == "" {
		return ""
	}
	provider, err := v.discover(ctx)
	if err != nil {
		return ""
	}
	config := oauth2.Config{
		ClientID: v.config.ClientID, RedirectURL: v.config.Page, Endpoint: provider.Endpoint(),
		Scopes: ChooseScopes(provider.Provider, v.config.Scopes),
	}
	return config.AuthCodeURL("")
}

// checkPage requires the exact URL of the web UI, because providers compare redirect URIs character by character.
func (c Config) checkPage(path string, note func(path, format string, args ...any)) {
	if c.Page == "" {
		return
	}
	u, err := url.Parse(c.Page)
	if err != nil || u.Host == "" || u.Path != "/" || u.RawQuery != "" || u.Fragment != "" || u.User != nil ||
		(u.Scheme != "https" && (u.Scheme != "http" || !isThisMachine(u.Hostname()))) {
		note(path, "is not the URL of this coordinator's web UI, such as https://cohort.example.org:7070/")
	}
}

// ChooseScopes returns openid followed by the wanted scopes. If wanted is empty, it uses the default scopes that the
// provider supports, because some providers reject a login that requests an unknown scope.
func ChooseScopes(provider *gooidc.Provider, wanted []string) []string {
	if len(wanted) == 0 {
		var says struct {
			Scopes []string `json:"scopes_supported"`
		}
		_ = provider.Claims(&says) // the list is optional
		for _, s := range []string{gooidc.ScopeProfile, gooidc.ScopeEmail, "groups"} {
			if slices.Contains(says.Scopes, s) {
				wanted = append(wanted, s)
			}
		}
	}
	others := slices.DeleteFunc(slices.Clone(wanted), func(s string) bool { return s == gooidc.ScopeOpenID })
	return append([]string{gooidc.ScopeOpenID}, others...)
}
