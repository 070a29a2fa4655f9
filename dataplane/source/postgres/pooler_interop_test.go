//go:build interop

package postgres_test

import (
	"strings"
	"testing"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/servers"
)

// throughAPooler returns a test that reads through pgbouncer, using URL settings that pgbouncer rejects.
func throughAPooler(s *servers.Postgres) func(*testing.T, string) {
	return func(t *testing.T, url string) {
		c := servers.ConnectPostgres(t, url)
		servers.Execute(t, c, "CREATE SCHEMA logs; SET search_path = logs; "+servers.AttemptsTable)
		servers.LoadAttempts(t, c, "attempts", 1, 100)
		pooled := s.Pooler(t, "db_throughapooler")
		for name, params := range map[string]string{
			"options": "&options=-c%20search_path%3Dlogs", "others": "&search_path=logs&statement_timeout=60000",
		} {
			t.Run(name, func(t *testing.T) {
				for _, mode := range []string{"", settings.PostgresFull} {
					newPuller(t, pooled+params, settings.Postgres{Table: "attempts", Mode: mode}).pull(100)
				}
			})
		}
		for params, want := range map[string]string{
			"&options=-d%205":      "rejects the URL parameter options: write it as -c NAME=VALUE",
			"&wal_level=replica":   "rejects the parameter wal_level",
			"&statement_timeout=x": "rejects the parameter statement_timeout",
		} {
			_, _, err := newPuller(t, pooled+params, settings.Postgres{Table: "attempts"}).src.Plan(t.Context(), nil)
			mustBeInput(t, err, "source.postgres.url (env:", want)
		}
		for wrong, want := range map[string]string{"db_throughapooler": "no such database", servers.PostgresPassword: "authentication failed"} {
			_, _, err := newPuller(t, strings.Replace(pooled, wrong, "wrong", 1), settings.Postgres{Table: "attempts"}).src.Plan(t.Context(), nil)
			mustBeInput(t, err, "source.postgres.url (env:", want, "08P01")
		}
	}
}
