package oidc_test

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/auth/oidc/oidctest"
	"cohort/coordinator/wire"
)

func TestVerify_TakesUserNameFromTrustworthyClaims(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	v := verifier(t, configOf(p))
	for want, claims := range map[string]map[string]any{
		"ann@example.org": {"email_verified": true, "preferred_username": "ann"},
		"ann":             {"email_verified": false, "preferred_username": "ann"},
		"ann2":            {"email_verified": "false", "preferred_username": "ann2"},
		"7":               {"email": nil},
		"8":               {"sub": "8", "email": nil, "preferred_username": "worker w1"},
		"9":               {"sub": "9", "email": "x\n@example.org", "preferred_username": strings.Repeat("a", 256)},
	} {
		if got, err := v.Verify(t.Context(), p.Token(claims), ""); err != nil || got.Name != want {
			t.Errorf("%v gives %q, %v, want %q", claims, got.Name, err, want)
		}
	}
	_, err := v.Verify(t.Context(), p.Token(map[string]any{"sub": "a b", "email": nil}), "")
	refused(t, err, "does not identify a user")
}

func TestVerify_PicksMostPrivilegedRole(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	c := configOf(p)
	c.GroupsClaim = "teams"
	c.Groups = map[string]wire.Access{"a": "admin", "o": "operator", "v": "viewer", "x": "app"}
	v := verifier(t, c)
	for _, test := range []struct {
		teams any
		want  wire.Access
	}{
		{[]string{"x", "v", "o", "a"}, "admin"},
		{[]string{"o", "v", "none"}, "operator"},
		{[]string{"x", "v"}, "viewer"},
		{"x", "app"},
	} {
		if got, err := v.Verify(t.Context(), p.Token(map[string]any{"teams": test.teams}), ""); err != nil || got.Role != test.want {
			t.Errorf("%v gives %q, %v, want %q", test.teams, got.Role, err, test.want)
		}
	}
}

func TestVerify_NoRoleErrorListsUserAndConfiguredGroups(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	v := verifier(t, configOf(p))
	var many []string
	for k := range 30 {
		many = append(many, fmt.Sprint("g", k))
	}
	for _, test := range []struct {
		groups any
		want   string
	}{
		{[]string{"guests", "Research"}, "ann@example.org is not in a group that may log in: the user's groups are guests, Research; the allowed groups are research, staff"},
		{[]string{}, "groups are none; the allowed"},
		{many, "g18, g19 and 10 more; the allowed"},
		{nil, `configure the provider to add the claim "groups"`},
		{7, "is neither a string nor a list"},
	} {
		who, err := v.Verify(t.Context(), p.Token(map[string]any{"groups": test.groups}), "")
		refused(t, err, test.want)
		if !errors.Is(err, oidc.ErrNoRole) || who.Name != "ann@example.org" || who.Role != "" {
			t.Errorf("%v: %+v, and %v is not ErrNoRole", test.groups, who, err)
		}
	}
}

// Entra ID omits the groups of users who are in too many groups. The test tokens follow Microsoft's documentation.
func TestVerify_UsesAppRolesIfTokenOmitsGroups(t *testing.T) {
	t.Parallel()
	p := oidctest.Start(t)
	v := verifier(t, configOf(p))
	elsewhere := map[string]any{
		"groups": nil, "_claim_names": map[string]any{"groups": "src1"},
		"_claim_sources": map[string]any{"src1": map[string]any{"endpoint": "https://graph.windows.net/tenant/users/7/getMemberObjects"}},
	}
	for _, test := range []struct {
		claims map[string]any
		want   wire.Access
	}{
		{map[string]any{"roles": []string{"other", "operator"}}, "operator"},
		{map[string]any{"roles": []string{"staff"}}, "viewer"}, // listed in login.groups
		{map[string]any{"roles": []string{"staff", "admin"}}, "admin"},
		{map[string]any{"roles": []string{"other"}}, ""},
		{nil, ""},
		{map[string]any{"_claim_names": nil, "hasgroups": true}, ""},
		{map[string]any{"_claim_names": nil, "hasgroups": "true", "roles": []string{"viewer"}}, "viewer"},
	} {
		claims := maps.Clone(elsewhere)
		maps.Copy(claims, test.claims)
		who, err := v.Verify(t.Context(), p.Token(claims), "")
		if test.want == "" {
			refused(t, err, "groups of ann@example.org from the ID token because there are too many")
			refused(t, err, "only the groups assigned to the application, or assign ann@example.org one of the app roles admin, operator")
		} else if err != nil {
			t.Errorf("%v: %v", test.claims, err)
		}
		if who.Role != test.want {
			t.Errorf("%v gives %q, want %q", test.claims, who.Role, test.want)
		}
	}
	// App roles are ignored unless the provider omitted the groups, because other providers use the roles claim
	// differently.
	for _, groups := range []any{[]string{"guests"}, nil} {
		who, err := v.Verify(t.Context(), p.Token(map[string]any{"groups": groups, "roles": []string{"admin"}}), "")
		if !errors.Is(err, oidc.ErrNoRole) || who.Role != "" {
			t.Errorf("%v: %+v, %v", groups, who, err)
		}
	}
}
