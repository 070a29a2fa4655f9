//go:build interop

package postgres_test

import (
	"errors"
	"strings"
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/postgres"
	"cohort/dataplane/source/servers"
)

// createUser creates a user without privileges, and returns its URL for the database of url.
func createUser(t *testing.T, url, name string) string {
	t.Helper()
	servers.Execute(t, servers.ConnectPostgres(t, url), "CREATE USER "+name+" PASSWORD '"+servers.PostgresPassword+"'")
	return strings.Replace(url, servers.PostgresUser, name, 1)
}

func expectRowSecurity(t *testing.T, p *puller, want bool) {
	t.Helper()
	warning, err := p.src.WarnOfHiddenRows(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Contains(warning, `table "attempts"`); got != want {
		t.Errorf("got warning %q, want a warning: %t", warning, want)
	}
}

func rowSecurity(t *testing.T, url string) {
	reader := createUser(t, url, "tenant")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable+`; CREATE POLICY own ON attempts USING (true);
CREATE VIEW of_admin AS SELECT xmin, * FROM attempts; GRANT SELECT ON attempts, of_admin TO tenant;
CREATE VIEW of_tenant AS SELECT xmin, * FROM attempts; ALTER VIEW of_tenant OWNER TO tenant;
CREATE FUNCTION export() RETURNS SETOF attempts LANGUAGE plpgsql AS 'BEGIN RETURN QUERY TABLE attempts; END'`)
	servers.LoadAttempts(t, c, "attempts", 1, 10)

	p := newPuller(t, reader, settings.Postgres{Table: "attempts"})
	p.pull(10)
	expectRowSecurity(t, p, false)
	servers.Execute(t, c, "ALTER TABLE attempts ENABLE ROW LEVEL SECURITY")
	if _, _, err := p.src.Plan(t.Context(), p.last); !errors.Is(err, postgres.ErrRowsChanged) {
		t.Errorf("got %v after enabling row-level security, want ErrRowsChanged", err)
	}
	expectRowSecurity(t, newPuller(t, reader, settings.Postgres{Table: "of_admin"}), false)

	for name, test := range map[string]struct {
		url  string
		spec settings.Postgres
	}{
		"table":    {reader, settings.Postgres{Table: "attempts"}},
		"query":    {reader, settings.Postgres{Query: "SELECT xmin, * FROM attempts"}},
		"view":     {url, settings.Postgres{Table: "of_tenant"}},
		"function": {reader, settings.Postgres{Query: "SELECT * FROM export()", Mode: settings.PostgresFull}},
	} {
		t.Run(name, func(t *testing.T) {
			servers.Execute(t, c, "ALTER POLICY own ON attempts USING (id <= 4)")
			p := newPuller(t, test.url, test.spec)
			expectRowSecurity(t, p, true)
			p.pull(4)
			p.pull(0)
			servers.Execute(t, c, "ALTER POLICY own ON attempts USING (false)")
			_, _, err := p.src.Plan(t.Context(), p.last)
			mustBeInput(t, err, "it had 4 rows", "row-level security")
		})
	}
}

// rowSecurityRemedy checks that the warning's advice ends the warning, also with FORCE ROW LEVEL SECURITY.
func rowSecurityRemedy(t *testing.T, url string) {
	reader := createUser(t, url, "analyst")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable+`; CREATE ROLE keeper; ALTER TABLE attempts OWNER TO keeper;
ALTER TABLE attempts ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY half ON attempts USING (id % 2 = 0);
CREATE VIEW shared AS TABLE attempts; ALTER VIEW shared OWNER TO keeper; GRANT SELECT ON attempts, shared TO analyst;
CREATE FUNCTION export() RETURNS SETOF attempts SECURITY DEFINER LANGUAGE sql AS 'TABLE attempts'; ALTER FUNCTION export OWNER TO keeper`)
	servers.LoadAttempts(t, c, "attempts", 1, 6)
	for name, test := range map[string]struct{ query, role, advice string }{
		"table":    {query: "TABLE attempts", role: "analyst", advice: "BYPASSRLS to the user in the URL"},
		"view":     {query: "TABLE shared", role: "keeper", advice: "owner of the view"},
		"function": {query: "SELECT * FROM export()", role: "keeper", advice: "SECURITY DEFINER function"},
	} {
		t.Run(name, func(t *testing.T) {
			servers.Execute(t, c, "ALTER ROLE analyst NOBYPASSRLS; ALTER ROLE keeper NOBYPASSRLS")
			p := newPuller(t, reader, settings.Postgres{Query: test.query, Mode: settings.PostgresFull})
			p.pull(3)
			warning, err := p.src.WarnOfHiddenRows(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(warning, test.advice) {
				t.Errorf("warning = %q, want the advice %q", warning, test.advice)
			}
			if strings.Contains(warning, "policy for all rows") {
				t.Errorf("warning = %q, want no advice to add a policy", warning)
			}
			servers.Execute(t, c, "ALTER ROLE "+test.role+" BYPASSRLS")
			p.pull(6)
			expectRowSecurity(t, p, false)
		})
	}
}

func failingPolicies(t *testing.T, url string) {
	reader := createUser(t, url, "outsider")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable+`; CREATE TABLE members (student text); GRANT SELECT ON attempts TO outsider;
ALTER TABLE attempts ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON attempts USING (true);
CREATE FUNCTION is_signed_in() RETURNS boolean LANGUAGE plpgsql AS $$BEGIN RAISE 'not signed in'; END$$;
CREATE FUNCTION export() RETURNS SETOF attempts LANGUAGE plpgsql AS 'BEGIN RETURN QUERY TABLE attempts; END'`)
	servers.LoadAttempts(t, c, "attempts", 1, 5)
	for name, test := range map[string]struct{ policy, code string }{
		"missing setting": {policy: "student = current_setting('app.student')", code: "42704"},
		"invalid value":   {policy: "(student || 'x')::int > 0", code: "22P02"},
		"missing grant":   {policy: "student IN (TABLE members)", code: "42501"},
		"recursion":       {policy: "id IN (SELECT id FROM attempts)", code: "42P17"},
		"exception":       {policy: "is_signed_in()", code: "P0001"},
	} {
		t.Run(name, func(t *testing.T) {
			servers.Execute(t, c, "ALTER POLICY own ON attempts USING ("+test.policy+")")
			for _, spec := range []settings.Postgres{{Table: "attempts"}, {Query: "SELECT * FROM export()", Mode: settings.PostgresFull}} {
				_, _, err := newPuller(t, reader, spec).src.Plan(t.Context(), nil)
				if err == nil {
					t.Fatalf("%+v: got a plan, want an error", spec)
				}
				saysOnly(t, err, test.code, "row-level security", `table "attempts"`, "BYPASSRLS")
			}
		})
	}
	t.Run("no policy applies", func(t *testing.T) {
		spec := settings.Postgres{Query: "SELECT xmin, * FROM attempts WHERE is_signed_in()"}
		_, _, err := newPuller(t, url, spec).src.Plan(t.Context(), nil)
		if err == nil || strings.Contains(err.Error(), "row-level security") {
			t.Errorf("got %v, want an error that does not name row-level security", err)
		}
	})
}
