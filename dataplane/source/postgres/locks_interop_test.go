//go:build interop

package postgres_test

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/sync/errgroup"

	"cohort/dataplane"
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
func planDuringReloads(t *testing.T, url string, p *puller, reload string) json.RawMessage {
	t.Helper()
	return planBetweenWriters(t, url, p, "LOCK recent", reload)
}

// planBetweenWriters is like planDuringReloads, but the writers take their lock with the statement lock.
func planBetweenWriters(t *testing.T, url string, p *puller, lock, reload string) (plan json.RawMessage) {
	t.Helper()
	first := servers.ConnectPostgres(t, url)
	second := servers.ConnectPostgres(t, url)
	servers.Execute(t, first, "BEGIN; "+lock)
	var planning errgroup.Group
	planning.Go(func() (err error) {
		plan, _, err = p.src.Plan(t.Context(), nil)
		return err
	})
	awaitBlockedSessions(t, first, 1)
	queued := second.Exec(t.Context(), "BEGIN; "+lock)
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
			expectEvents(t, p, planDuringReloads(t, url, p, test.reload), 10)
		})
	}
	servers.Execute(t, c, "REVOKE SELECT ON pg_locks FROM PUBLIC")
	newPuller(t, byColumn, settings.Postgres{Table: "attempts"}).pull(10)
	t.Run("table without access to pg_locks", func(t *testing.T) {
		reader := createUser(t, url, "by_table")
		servers.Execute(t, c, "GRANT SELECT ON attempts TO by_table; TRUNCATE attempts")
		p := newPuller(t, reader, settings.Postgres{Table: "attempts"})
		expectEvents(t, p, planDuringReloads(t, url, p, fill), 10)
	})
	t.Run("query without access to pg_locks", func(t *testing.T) {
		p := newPuller(t, byColumn, settings.Postgres{Query: "SELECT xmin, id, student, item, skill, correct, at, ms FROM attempts"})
		expectEvents(t, p, planDuringReloads(t, url, p, "TRUNCATE recent; "+fill), 10)
	})
}

func expectEvents(t *testing.T, p *puller, plan json.RawMessage, want int) {
	t.Helper()
	if plan == nil {
		t.Fatalf("got no plan, want a plan for %d events", want)
	}
	events, _, err := p.read(plan)
	if err != nil {
		t.Fatal(err)
	}
	p.release()
	if len(events) != want {
		t.Errorf("got %d events, want %d", len(events), want)
	}
}

// prunedTables has the partitions archive and recent, and a view of the rows in recent. Both are partitions of a partition.
const prunedTables = servers.AttemptsTable + ` PARTITION BY RANGE (id);
CREATE TABLE modern PARTITION OF attempts FOR VALUES FROM (-100) TO (MAXVALUE) PARTITION BY RANGE (id);
CREATE TABLE archive PARTITION OF modern FOR VALUES FROM (-100) TO (1);
CREATE TABLE recent PARTITION OF modern FOR VALUES FROM (1) TO (MAXVALUE);
CREATE VIEW latest AS ` + prunedQuery + `; CREATE TABLE staged (LIKE attempts)`

const prunedQuery = "SELECT xmin, * FROM attempts WHERE id >= 1"

// unreadTables reads while another session locks the tables that the query does not read.
func unreadTables(t *testing.T, url string) {
	ofParent := createUser(t, url, "of_parent")
	ofView := createUser(t, url, "of_view")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, prunedTables+`; GRANT SELECT ON attempts TO of_parent; GRANT SELECT ON latest TO of_view;
CREATE TABLE heir () INHERITS (staged); CREATE FUNCTION export() RETURNS SETOF latest STABLE LANGUAGE sql AS 'TABLE latest'`)
	servers.LoadAttempts(t, c, "attempts", 1, 7)
	servers.LoadAttempts(t, c, "staged", 1, 7)
	servers.Execute(t, c, "BEGIN; LOCK archive, heir")
	for name, test := range map[string]struct {
		url  string
		spec settings.Postgres
	}{
		"query":               {url, settings.Postgres{Query: prunedQuery}},
		"view":                {url, settings.Postgres{Table: "latest"}},
		"function":            {url, settings.Postgres{Query: "SELECT * FROM export()"}},
		"inheritance":         {url, settings.Postgres{Query: "SELECT xmin, * FROM ONLY staged"}},
		"grant on the parent": {ofParent, settings.Postgres{Query: prunedQuery}},
		"grant on the view":   {ofView, settings.Postgres{Table: "latest"}},
	} {
		t.Run(name, func(t *testing.T) {
			newPuller(t, test.url+"&statement_timeout=10s", test.spec).pull(7)
		})
	}
}

// reloadedPartitions reloads a partition that the query reads, although it prunes another partition.
func reloadedPartitions(t *testing.T, url string) {
	ofParent := createUser(t, url, "parent_reader")
	ofView := createUser(t, url, "view_reader")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, prunedTables+"; GRANT SELECT ON attempts TO parent_reader; GRANT SELECT ON latest TO view_reader")
	servers.LoadAttempts(t, c, "staged", 1, 8)
	const subquery = `SELECT xmin, id, student, item, skill, at, ms,
(SELECT correct FROM attempts a WHERE a.id = s.id AND a.id >= 1) AS correct FROM staged s`
	for name, test := range map[string]struct {
		url  string
		spec settings.Postgres
	}{
		"query":               {url, settings.Postgres{Query: prunedQuery}},
		"view":                {url, settings.Postgres{Table: "latest"}},
		"subquery":            {url, settings.Postgres{Query: subquery}},
		"grant on the parent": {ofParent, settings.Postgres{Query: prunedQuery}},
		"grant on the view":   {ofView, settings.Postgres{Table: "latest"}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, reload := range []string{"INSERT INTO recent TABLE staged", "TRUNCATE recent; INSERT INTO recent TABLE staged"} {
				servers.Execute(t, c, "TRUNCATE attempts")
				p := newPuller(t, test.url, test.spec)
				expectEvents(t, p, planDuringReloads(t, url, p, reload), 8)
			}
		})
	}
}

// tablesBehindFunctions reloads a table that is locked only when a function runs.
func tablesBehindFunctions(t *testing.T, url string) {
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable+`; CREATE TABLE staged (LIKE attempts);
CREATE VIEW named AS SELECT xmin, * FROM attempts;
CREATE FUNCTION export() RETURNS SETOF named LANGUAGE plpgsql AS 'BEGIN RETURN QUERY TABLE named; END'`)
	servers.LoadAttempts(t, c, "staged", 1, 9)
	for name, mode := range map[string]string{"incremental": "", "full": settings.PostgresFull} {
		t.Run(name, func(t *testing.T) {
			p := newPuller(t, url, settings.Postgres{Query: "SELECT * FROM export()", Mode: mode})
			servers.Execute(t, c, "BEGIN; TRUNCATE attempts; INSERT INTO attempts TABLE staged")
			var planning errgroup.Group
			planning.Go(func() error {
				_, _, err := p.src.Plan(t.Context(), nil)
				return err
			})
			awaitBlockedSessions(t, c, 1)
			servers.Execute(t, c, "COMMIT")
			err := planning.Wait()
			if _, isFinal := errors.AsType[*dataplane.InputError](err); err == nil || isFinal {
				t.Fatalf("got %v, want a retryable error", err)
			}
			p.pull(9)
		})
	}
}

// replacedTables swaps a partition that the user cannot lock, between the snapshot and the planning. The planner evaluates the
// function pause before it expands the partitions, so an advisory lock can stop each transaction there. The new partition
// already has its index, so the swap creates no storage.
func replacedTables(t *testing.T, url string) {
	reader := createUser(t, url, "swap_reader")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, prunedTables+`; GRANT SELECT ON attempts TO swap_reader; ALTER TABLE staged ADD PRIMARY KEY (id);
CREATE FUNCTION pause() RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN 1; END'`)
	servers.LoadAttempts(t, c, "recent", 1, 6)
	p := newPuller(t, reader, settings.Postgres{Query: "SELECT xmin, * FROM attempts WHERE id >= pause()"})
	const swap = `INSERT INTO staged TABLE recent; DROP TABLE recent;
ALTER TABLE modern ATTACH PARTITION staged FOR VALUES FROM (1) TO (MAXVALUE)`
	expectEvents(t, p, planBetweenWriters(t, url, p, "SELECT pg_advisory_xact_lock(1)", swap), 6)
}
