package oidc_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// parse parses a coordinator configuration file that has only a login section.
func parse(text string) (oidc.Config, error) {
	var f struct {
		Login oidc.Config `yaml:"login"`
	}
	err := jobfile.ParseChecked("c.yaml", []byte(text), &f, func(note jobfile.Noter) { f.Login.Check("login", note) })
	return f.Login, err
}

func TestConfig_ParsesLoginSection(t *testing.T) {
	t.Parallel()
	got, err := parse(`
login:
  issuer: https://login.example.org/realms/school
  client_id: cohort
  client_secret: env:LOGIN_SECRET
  scopes: [email, groups]
  groups_claim: https://example.org/groups
  groups: {/research: operator, cn=admins.example.org: admin}
  ca: ca.pem
  lifetime: 8h
`)
	want := oidc.Config{
		Issuer: "https://login.example.org/realms/school", ClientID: "cohort", ClientSecret: "env:LOGIN_SECRET", Scopes: []string{"email", "groups"},
		GroupsClaim: "https://example.org/groups", CA: "ca.pem", Lifetime: "8h",
		Groups: map[string]wire.Access{"/research": wire.AccessOperator, "cn=admins.example.org": wire.AccessAdmin},
	}
	if err != nil || !cmp.Equal(got, want) {
		t.Errorf("%v, %s", err, cmp.Diff(want, got))
	}
	if none, err := parse("login:\n"); err != nil || !none.IsZero() {
		t.Errorf("an empty section gives %+v, %v", none, err)
	}
}

func TestConfig_ReportsEveryErrorWithLineNumber(t *testing.T) {
	t.Parallel()
	_, err := parse(`login:
  issuer: http://login.example.org
  client_secret: hunter2
  scopes: [email groups]
  groups:
    staff: node
    boss: root
  lifetime: 5s
`)
	want := `c.yaml:1: login.client_id is missing: the provider issues it when you register this cluster as a client
c.yaml:2: login.issuer must begin with https:// (http is allowed only for a provider on this machine)
c.yaml:3: login.client_secret is a secret and must be given as a reference: env:NAME, file:PATH or vault:PATH#FIELD
c.yaml:4: login.scopes contains "email groups", which is not a valid scope: use a list such as [email, groups]
c.yaml:6: login.groups.staff "node" is not a user role; known: admin, operator, researcher, viewer, teacher, app
c.yaml:7: login.groups.boss "root" is not a user role; known: admin, operator, researcher, viewer, teacher, app
c.yaml:8: login.lifetime "5s" is not a duration of at least one minute, such as 12h`
	if err == nil || err.Error() != want {
		t.Errorf("faults:\n%v", err)
	}
}

func TestConfig_RejectsInvalidIssuers(t *testing.T) {
	t.Parallel()
	for issuer, want := range map[string]string{
		"":                                     "login.issuer is missing",
		"login.example.org":                    "is not a URL",
		"ftp://login.example.org":              "is not a URL",
		"https://":                             "is not a URL",
		"https://me:hunter2@login.example.org": "not contain a user, password, query",
		"https://login.example.org?x=1":        "not contain a user, password, query",
		"https://login.example.org/.well-known/openid-configuration": "must not include",
		"http://10.0.0.1":           "must begin with https://",
		"http://127.0.0.1:9000":     "",
		"http://[::1]:9000":         "",
		"http://localhost:9000/a/b": "",
		"https://login.example.org": "",
	} {
		err := oidc.Config{Issuer: issuer, ClientID: "cohort", Groups: map[string]wire.Access{"a": "admin"}}.Validate()
		switch {
		case want == "" && err != nil:
			t.Errorf("%s: %v", issuer, err)
		case want != "" && (err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2")):
			t.Errorf("%s: %v, want %q", issuer, err, want)
		}
	}
}
