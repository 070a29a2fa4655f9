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
	p.src.RowsMayChange = true
	p.pull(0)
	p.src.RecordsRowSecurity = true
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
			p.src.RowsMayChange = true
			p.src.RecordsRowSecurity = true
			expectRowSecurity(t, p, true)
			p.pull(4)
			p.pull(0)
			servers.Execute(t, c, "ALTER POLICY own ON attempts USING (false)")
			_, _, err := p.src.Plan(t.Context(), p.last)
			mustBeInput(t, err, "it had 4 rows", "row-level security")
		})
	}
}
