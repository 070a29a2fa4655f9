//go:build interop

package postgres_test

import (
	"encoding/json"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/sync/errgroup"

	"cohort/dataplane/settings"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/support/poll"
)

func awaitBlockedSessions(t *testing.T, c *pgconn.PgConn, n int) {
	t.Helper()
	poll.Until(t, "the sessions wait for a lock", func() bool {
		result := c.ExecParams(t.Context(), "SELECT pid FROM pg_locks WHERE NOT granted", nil, nil, nil, nil).Read()
		return len(result.Rows) == n
	})
}

// planDuringReloads makes a plan whose preliminary transaction waits for one writer, and whose next transaction waits for a
// second writer, which runs reload.
func planDuringReloads(t *testing.T, url string, p *puller, reload string) (plan json.RawMessage) {
	t.Helper()
	first := servers.ConnectPostgres(t, url)
	second := servers.ConnectPostgres(t, url)
	servers.Execute(t, first, "BEGIN; LOCK recent")
	var planning errgroup.Group
	planning.Go(func() (err error) {
		plan, _, err = p.src.Plan(t.Context(), nil)
		return err
	})
	awaitBlockedSessions(t, first, 1)
	queued := second.Exec(t.Context(), "BEGIN; LOCK recent")
	awaitBlockedSessions(t, first, 2)
	servers.Execute(t, first, "COMMIT")
	if err := queued.Close(); err != nil {
		t.Fatal(err)
	}
	awaitBlockedSessions(t, first, 1)
	servers.Execute(t, second, reload+"; COMMIT")
	if err := planning.Wait(); err != nil {
		t.Fatal(err)
	}
	return plan
}

func reloadedTables(t *testing.T, url string) {
	byColumn := createUser(t, url, "by_column")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable+` PARTITION BY RANGE (id); CREATE TABLE recent PARTITION OF attempts DEFAULT;
CREATE VIEW named AS SELECT xmin, * FROM attempts; CREATE TABLE staged (LIKE attempts);
GRANT SELECT (xmin, id, student, item, skill, correct, at, ms) ON attempts TO by_column`)
	servers.LoadAttempts(t, c, "staged", 1, 10)
	const fill = "INSERT INTO recent TABLE staged" // without a rewrite, only a snapshot that follows the lock sees these rows
	for name, test := range map[string]struct {
		url, reload string
		spec        settings.Postgres
	}{
		"table":         {url, fill, settings.Postgres{Table: "attempts"}},
		"view":          {url, fill, settings.Postgres{Table: "named"}},
		"query":         {url, fill, settings.Postgres{Query: "TABLE attempts", Mode: settings.PostgresFull}},
		"column grants": {byColumn, "TRUNCATE recent; " + fill, settings.Postgres{Table: "attempts"}},
	} {
		t.Run(name, func(t *testing.T) {
			servers.Execute(t, c, "TRUNCATE attempts")
			p := newPuller(t, test.url, test.spec)
			events, _, err := p.read(planDuringReloads(t, url, p, test.reload))
			if err != nil {
				t.Fatal(err)
			}
			if len(events) != 10 {
				t.Errorf("got %d events, want 10", len(events))
			}
		})
	}
	servers.Execute(t, c, "REVOKE SELECT ON pg_locks FROM PUBLIC")
	newPuller(t, byColumn, settings.Postgres{Table: "attempts"}).pull(10)
}
