package oidc

import (
	"context"
	"net/url"
	"slices"

	gooidc "github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// PageURL returns where the coordinator's page sends people to log in. The page adds its own state, nonce
// and code challenge. It is empty where the provider knows no address of the page, or does not answer now.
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

// checkPage wants the whole address, since providers compare it letter by letter.
func (c Config) checkPage(path string, note func(path, format string, args ...any)) {
	if c.Page == "" {
		return
	}
	u, err := url.Parse(c.Page)
	if err != nil || u.Host == "" || u.Path != "/" || u.RawQuery != "" || u.Fragment != "" || u.User != nil ||
		u.Scheme != "https" && (u.Scheme != "http" || !isThisMachine(u.Hostname())) {
		note(path, "is not the URL of this coordinator's web UI, such as https://cohort.example.org:7070/")
	}
}

// ChooseScopes returns the wanted scopes, always with openid, or the usual ones that the provider lists:
// some refuse a login that asks for one that they do not know.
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
