//go:build interop

package postgres_test

import (
	"fmt"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/table"
)

// fullReads uses full mode to read relations without xmin, and rows that change.
func fullReads(t *testing.T, url string) {
	c := servers.ConnectPostgres(t, url)
	at, err := pgconn.ParseConfig(url)
	if err != nil {
		t.Fatal(err)
	}
	servers.Execute(t, c, servers.AttemptsTable+`; CREATE TABLE skills (item text, skill text); INSERT INTO skills VALUES ('i1', 'a'), ('i1', 'b'), ('i2', 'c');
INSERT INTO attempts SELECT k, 'u', 'i' || 1 + k % 2, 's', true, '2024-01-01', 5 FROM generate_series(1, 10) k;
CREATE VIEW two_skills AS SELECT id, student, item, s.skill, correct, at, ms FROM attempts JOIN skills s USING (item);
CREATE MATERIALIZED VIEW kept AS SELECT * FROM attempts`)
	servers.Execute(t, c, `CREATE EXTENSION postgres_fdw; CREATE SERVER itself FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '`+fmt.Sprint(at.Port)+`', dbname '`+at.Database+`');
CREATE USER MAPPING FOR CURRENT_USER SERVER itself OPTIONS (user '`+servers.PostgresUser+`', password '`+servers.PostgresPassword+`');
CREATE SCHEMA remote; IMPORT FOREIGN SCHEMA public LIMIT TO (attempts) FROM SERVER itself INTO remote`)
	for name, test := range map[string]struct {
		spec settings.Postgres
		rows int
	}{
		"table":   {settings.Postgres{Table: "attempts"}, 10},
		"view":    {settings.Postgres{Table: "two_skills"}, 15},
		"kept":    {settings.Postgres{Table: "kept"}, 10},
		"foreign": {settings.Postgres{Table: "remote.attempts"}, 10},
		"query":   {settings.Postgres{Query: "SELECT * FROM two_skills WHERE skill <> 'b'"}, 10},
	} {
		t.Run(name, func(t *testing.T) {
			test.spec.Mode = settings.PostgresFull
			p := newPuller(t, url, test.spec)
			p.pull(test.rows)
			p.pull(0)
			servers.Execute(t, c, "UPDATE attempts SET ms = ms + 1 WHERE id = 3; REFRESH MATERIALIZED VIEW kept")
			p.pull(test.rows)
		})
	}
}

// fullReadsAreThePlannedOnes changes rows between Plan and Read.
func fullReadsAreThePlannedOnes(t *testing.T, url string) {
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable)
	servers.LoadAttempts(t, c, "attempts", 1, 100)
	spec := settings.Postgres{Table: "attempts", Mode: settings.PostgresFull}
	first, second := newPuller(t, url, spec), newPuller(t, url, spec)
	plan, more, err := first.src.Plan(t.Context(), nil)
	if err != nil || !more {
		t.Fatal(more, err)
	}
	planned, _, err := second.read(plan)
	if err != nil || len(planned) != 100 {
		t.Fatalf("%d events, %v", len(planned), err)
	}
	servers.Execute(t, c, "UPDATE attempts SET correct = NOT correct WHERE id = 7; DELETE FROM attempts WHERE id = 8")
	for pass := range 2 {
		again, _, err := first.read(plan)
		if d := gocmp.Diff(planned, again); d != "" || err != nil {
			t.Errorf("pass %d of the attempt that has made the plan: %v %s", pass, err, d)
		}
	}
	_, _, err = second.read(plan)
	mustBeInput(t, err, "public.attempts", "changed since the extraction was planned (100 rows then, 99 now)", "Run the extraction again")
	rowsRead := 0
	err = second.src.Read(t.Context(), plan, &table.Reader{
		Mapper: table.NewMapper(second.columns, mask.New(nil), table.Bounds{}), Again: true,
		Emit: func(dataplane.Event) error { rowsRead++; return nil },
	})
	if rowsRead != 99 || err != nil {
		t.Errorf("to find what has changed, %d rows are read: %v", rowsRead, err)
	}
}

// samplesCompactDates changes a row after Plan, so the read succeeds only if the sample has kept the plan's transaction.
func samplesCompactDates(t *testing.T, url string) {
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, `CREATE TABLE attempts AS SELECT k AS id, 'u' AS student, 'i' AS item, 's' AS skill, true AS correct,
20250700 + k % 32 AS at, 5 AS ms FROM generate_series(1, 1600) k`)
	p := newPuller(t, url, settings.Postgres{Table: "attempts", Mode: settings.PostgresFull})
	plan, _, err := p.src.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	servers.Execute(t, c, "DELETE FROM attempts WHERE id = 8")
	r := &table.Reader{Mapper: table.NewMapper(p.columns, mask.New(nil), table.Bounds{})}
	if ok, err := r.HasCompactDates(func(r *table.Reader) error { return p.src.Read(t.Context(), plan, r) }); !ok || err != nil {
		t.Errorf("got %t, %v, want compact dates", ok, err)
	}
	if events, _, err := p.read(plan); len(events) != 1600 || err != nil {
		t.Errorf("got %d events, %v, want 1600", len(events), err)
	}
}

// grantsOnColumns reads as a role that has only column-level grants.
func grantsOnColumns(t *testing.T, url string) {
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable+`; ALTER TABLE attempts ADD secret text; CREATE ROLE reads_columns LOGIN PASSWORD 'pw-of-columns';
GRANT SELECT (id, student, item, skill, correct, at) ON attempts TO reads_columns`)
	servers.LoadAttempts(t, c, "attempts", 1, 10)
	url = strings.Replace(url, servers.PostgresUser+":"+servers.PostgresPassword, "reads_columns:pw-of-columns", 1)
	p := newPuller(t, url, settings.Postgres{Table: "attempts"})
	_, _, err := p.src.Plan(t.Context(), nil)
	mustBeInput(t, err, "may not read xmin", "GRANT SELECT (xmin) ON public.attempts")
	servers.Execute(t, c, "GRANT SELECT (xmin) ON attempts TO reads_columns")
	plan, _, err := p.src.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = p.read(plan)
	mustBeInput(t, err, "may not read ms", "GRANT SELECT (ms) ON public.attempts")
	servers.Execute(t, c, "GRANT SELECT (ms) ON attempts TO reads_columns; REVOKE SELECT (xmin) ON attempts FROM reads_columns")
	newPuller(t, url, settings.Postgres{Table: "attempts", Mode: settings.PostgresFull}).pull(10)
}
