//go:build interop

package source_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/coordinator/cron"
	"cohort/coordinator/wire"
	"cohort/dataplane/source/servers"
)

// changingTable is a pipeline that has read a table with 16 answers of each of 50 students.
type changingTable struct {
	*product
	db   *pgconn.PgConn
	file string
}

func startChangingTable(t *testing.T, settings string) *changingTable {
	t.Helper()
	url := servers.StartPostgres(t).URL("postgres")
	t.Setenv(logURL, url)
	c := &changingTable{product: startProduct(t), db: servers.ConnectPostgres(t, url)}
	c.file = c.pipeline("changing", settings+"\nregister: {model: tutor}\n"+postgresSource("env:"+logURL))
	c.execute(servers.LogTable)
	c.insert(0, 800)
	c.expectCounts(answerCounts{Events: 800, Read: 800}, c.file)
	return c
}

func (c *changingTable) execute(sql string) {
	c.t.Helper()
	servers.Execute(c.t, c.db, sql)
}

// erase waits until a student's data is replaced, because an erasure in progress may also affect the next run's version.
func (c *changingTable) erase(student string) {
	c.t.Helper()
	c.command("student", "forget", student, "--yes")
	c.poll(student+" is erased", func() bool {
		reply, err := c.api.Forgotten(c.t.Context())
		isPending := slices.ContainsFunc(reply.Students, func(f *wire.ForgottenStudent) bool { return f.Erased == 0 })
		return err == nil && !isPending && len(reply.Models) == 0
	}, new(error))
}

func (c *changingTable) insert(from, to int) {
	c.t.Helper()
	servers.AttemptLog{Users: 50}.Copy(c.t, c.db, from, to)
}

func (c *changingTable) command(args ...string) {
	c.t.Helper()
	if out, err := c.Command(c.t.Context(), args...); err != nil {
		c.t.Fatalf("%q: %v\n%s", args, err, out)
	}
}

func TestInteropChangingTable_UpdatedRowsReplaceTheirAnswers(t *testing.T) {
	c := startChangingTable(t, "")
	c.execute("UPDATE log SET ms = ms WHERE id = 1")
	c.expectCounts(answerCounts{Events: 800, Read: 800}, c.file)
	c.expectReproduction("tutor@1", true)

	c.execute(`UPDATE log SET correct = NOT correct, skill = 'other' WHERE id = 2;
UPDATE log SET at = at + '1 hour' WHERE id = 3;
UPDATE log SET item = 'other' WHERE id = 4;
UPDATE log SET "user" = 'u8' WHERE "user" = 'u7'`)
	c.expectCounts(answerCounts{Events: 800, Read: 800}, c.file)
	c.insert(800, 900)
	j := c.expectCounts(answerCounts{Events: 900, Read: 100}, c.file)
	c.expectReproduction("tutor@latest", false)
	if got, want := stageOf(j, "extract").Outputs["dataset"], c.extract(c.file, "--set", "name=full").Dataset; got != want {
		t.Errorf("got dataset %s, want that of a full read, %s", got, want)
	}

	c.execute("UPDATE log SET at = '2020-01-01' WHERE id = 5")
	c.expectCounts(answerCounts{Events: 899, Read: 900, Lost: 1}, c.file, "source.from=2023-01-01")
}

func TestInteropChangingTable_DeletedRowsStayUntilErased(t *testing.T) {
	c := startChangingTable(t, "")
	c.erase("u1")
	c.execute(`DELETE FROM log WHERE "user" IN ('u1', 'u2', 'u3') OR id = 1`)
	j := c.expectCounts(answerCounts{Events: 784, Read: 751}, c.file)
	for _, want := range []string{"keeps 33 stored answers", " 2 of the dataset's students", "student forget", "mode: full"} {
		if got := string(j.Result["dataset"]); !strings.Contains(got, want) {
			t.Errorf("got %s, want a warning with %q", got, want)
		}
	}
	c.expectReproduction("tutor@latest", true)

	c.erase("u2")
	c.insert(800, 850)
	c.expectCounts(answerCounts{Events: 816, Read: 50}, c.file)

	c.execute("TRUNCATE log")
	c.expectCounts(answerCounts{Events: 816}, c.file)
	c.execute("INSERT INTO log VALUES (1, 'new', 'i', 's', true, '2023-11-16', 5)") // reuses an ID
	c.expectCounts(answerCounts{Events: 817, Read: 1}, c.file)
	c.execute("UPDATE log SET item = 'other'")
	c.expectCounts(answerCounts{Events: 817, Read: 1}, c.file)
}

func TestInteropChangingTable_BackfillUsesStoredAnswers(t *testing.T) {
	c := startChangingTable(t, "schedule: {cron: '0 0 29 2 *', zone: UTC}")
	c.command("schedule", "pause", "changing")
	c.expectCounts(answerCounts{Events: 784, Read: 800}, c.file, "data.filter=[{column: user, drop: [u0]}]")
	c.execute("DELETE FROM log WHERE id <= 300")
	c.insert(800, 900)

	c.command("schedule", "backfill", "changing", "--from", "2024-02-01", "--to", "2024-03-01")
	run := "changing-b1-" + cron.Stamp(time.Date(2024, 2, 29, 0, 0, 0, 0, time.UTC).UnixMilli())
	c.ends(run)
	c.checkCounts(answerCounts{Events: 900, Read: 600}, c.view(run))
	c.expectReproduction("tutor@latest", true)

	c.execute("DELETE FROM log WHERE id > 800") // only the backfill has read these rows
	c.expectCounts(answerCounts{Events: 800, Read: 500}, c.file)
}

func TestInteropChangingTable_RetryOfFreshRunKeepsStoredAnswers(t *testing.T) {
	c := startChangingTable(t, "")
	c.execute("DELETE FROM log WHERE id <= 100")
	fresh := c.expectCounts(answerCounts{Events: 700, Read: 700, Lost: 100}, c.file, "fresh=true")
	c.execute("DELETE FROM log WHERE id <= 200")
	retry, err := c.api.Retry(t.Context(), fresh.ID, wire.RetryRequest{From: "extract"})
	if err != nil {
		t.Fatal(err)
	}
	c.ends(retry.ID)
	c.checkCounts(answerCounts{Events: 700, Read: 600}, c.view(retry.ID))
}

func TestInteropChangingTable_HiddenRowsAreNotDeletedRows(t *testing.T) {
	url := servers.StartPostgres(t).URL("postgres")
	t.Setenv(logURL, url+"&role=tenant")
	c := &changingTable{product: startProduct(t), db: servers.ConnectPostgres(t, url)}
	c.file = c.pipeline("hidden", postgresSource("env:"+logURL))
	c.execute(servers.LogTable + `; CREATE ROLE tenant; GRANT SELECT ON log TO tenant; CREATE POLICY own ON log USING ("user" <> 'u1')`)
	c.insert(0, 800)
	c.expectCounts(answerCounts{Events: 800, Read: 800}, c.file)

	c.execute("ALTER TABLE log ENABLE ROW LEVEL SECURITY")
	j := c.expectCounts(answerCounts{Events: 800, Read: 784}, c.file)
	got := string(j.Result["dataset"])
	if !strings.Contains(got, "row-level security") {
		t.Errorf("got %s, want a warning about row-level security", got)
	}
	if strings.Contains(got, "student forget") {
		t.Errorf("got %s, want no advice to erase students", got)
	}
	c.execute("DROP POLICY own ON log")
	c.expectFailure("row-level security", c.file)
}
