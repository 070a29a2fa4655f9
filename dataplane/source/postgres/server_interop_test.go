//go:build interop

package postgres_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/mask"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/postgres"
	"cohort/dataplane/source/servers"
	"cohort/dataplane/support/poll"
	"cohort/dataplane/table"
)

// TestInteropPostgres_ShutdownDuringReadIsRetryable checks that both a graceful shutdown and a crash during a read give a retryable error.
func TestInteropPostgres_ShutdownDuringReadIsRetryable(t *testing.T) {
	s := servers.StartPostgres(t)
	url := s.Database(t, "stops")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable)
	const rows = 20_000
	servers.LoadAttempts(t, c, "attempts", 1, rows)
	// Over TCP, the server can send all rows before the reader has seen the hundredth.
	p := newPuller(t, s.SocketURL("stops"), settings.Postgres{Table: "attempts", Batch: rows / 10})
	plan, _, err := p.src.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, signal := range []os.Signal{syscall.SIGINT, syscall.SIGQUIT} {
		var n int
		err := p.src.Read(t.Context(), plan, &table.Reader{
			Mapper: table.NewMapper(p.columns, mask.New(nil), table.Bounds{}),
			Emit: func(dataplane.Event) error {
				if n++; n == 100 {
					s.Stop(signal)
				}
				return nil
			},
		})
		var input *dataplane.InputError
		if err == nil || errors.As(err, &input) {
			t.Fatalf("%v: %v after %d rows", signal, err, n)
		}
		saysOnly(t, err, "source.postgres.url (env:")
		t.Log(err)
		if _, _, err := p.src.Plan(t.Context(), nil); err == nil || errors.As(err, &input) {
			t.Fatalf("%v: %v", signal, err)
		}
		s.Start()
		if events, _, err := p.read(plan); err != nil || len(events) != rows {
			t.Errorf("%v: %d events, %v", signal, len(events), err)
		}
	}
}

// TestInteropPostgres_MeasuresReadRate logs the rates of loading, planning and reading. For comparison, it also logs the rate of the query
// on the server alone.
func TestInteropPostgres_MeasuresReadRate(t *testing.T) {
	servers.SkipMeasurement(t)
	n := servers.Events(t)
	s := servers.StartPostgres(t)
	url := s.Database(t, "rate")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable)
	rate := func(what string, do func()) {
		start := time.Now()
		do()
		t.Logf("%-12s %10.0f rows/s", what, float64(n)/time.Since(start).Seconds())
	}
	rate("load", func() { servers.LoadAttempts(t, c, "attempts", 1, n) })
	servers.Execute(t, c, "ANALYZE attempts")
	p := newPuller(t, url, settings.Postgres{Table: "attempts"})
	var plan json.RawMessage
	rate("plan", func() {
		var err error
		if plan, _, err = p.src.Plan(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
	})
	t.Logf("the plan has %d bytes", len(plan))
	rate("nothing new", func() {
		if _, more, err := p.src.Plan(t.Context(), plan); more || err != nil {
			t.Fatal(more, err)
		}
	})
	rate("server alone", func() {
		servers.Execute(t, c, "SELECT count(*) FROM (SELECT id::text, student, item, skill, correct, at, ms, age(xmin) FROM attempts ORDER BY id OFFSET 0) q")
	})
	var events int
	rate("read", func() {
		err := p.src.Read(t.Context(), plan, &table.Reader{
			Mapper: table.NewMapper(p.columns, mask.New([]byte("key")), table.Bounds{}),
			Emit:   func(dataplane.Event) error { events++; return nil },
		})
		if err != nil {
			t.Fatal(err)
		}
	})
	if events != n {
		t.Errorf("%d events", events)
	}
}

// TestInteropPostgres_ReadsFromLaggingStandby reads from a standby that may lag behind.
func TestInteropPostgres_ReadsFromLaggingStandby(t *testing.T) {
	primary := servers.StartPostgres(t)
	c := servers.ConnectPostgres(t, primary.URL("postgres"))
	servers.Execute(t, c, servers.AttemptsTable)
	servers.LoadAttempts(t, c, "attempts", 1, 100)
	standby := servers.NewPostgres(t)
	standby.Tool("pg_basebackup", "-D", standby.Data(), "-h", "127.0.0.1", "-p", fmt.Sprint(primary.Port), "-U", servers.PostgresUser,
		"-R", "-c", "fast", "--no-sync")
	standby.Start()
	copied := servers.ConnectPostgres(t, standby.URL("postgres"))
	rows := func(n int) func() bool {
		return func() bool {
			r, err := copied.Exec(t.Context(), "SELECT count(*) FROM attempts").ReadAll()
			return err == nil && string(r[0].Rows[0][0]) == fmt.Sprint(n)
		}
	}
	spec := settings.Postgres{Table: "attempts"}
	p := newPuller(t, primary.URL("postgres"), spec)
	p.pull(100)
	open := servers.ConnectPostgres(t, primary.URL("postgres"))
	servers.Execute(t, open, "BEGIN; INSERT INTO attempts VALUES (101, 'u', 'i', 's', true, '2024-01-01', 5); SAVEPOINT a; INSERT INTO attempts VALUES (102, 'u', 'i', 's', true, '2024-01-01', 5)")
	servers.LoadAttempts(t, c, "attempts", 103, 1)
	poll.Until(t, "the standby has the row", rows(101))
	t.Run("goesOnFromThePrimary", func(t *testing.T) {
		q := newPuller(t, standby.URL("postgres"), spec)
		q.last = p.last
		q.pull(1)
		servers.Execute(t, open, "COMMIT")
		poll.Until(t, "the standby has all", rows(103))
		q.pull(2)
		q.pull(0)
	})
	p.pull(3)
	servers.Execute(t, copied, "SELECT pg_wal_replay_pause()")
	servers.LoadAttempts(t, c, "attempts", 104, 5)
	p.pull(5)
	t.Run("thatLagsBehind", func(t *testing.T) {
		q := newPuller(t, standby.URL("postgres"), spec)
		_, _, err := q.read(p.last)
		if _, is := errors.AsType[*dataplane.InputError](err); err == nil || is {
			t.Fatalf("read: %v", err)
		}
		saysOnly(t, err, "5 planned rows", "it may only be lagging behind")
		_, _, err = q.src.Plan(t.Context(), p.last)
		if _, is := errors.AsType[*dataplane.InputError](err); err == nil || is {
			t.Fatalf("plan: %v", err)
		}
		saysOnly(t, err, "it may only be lagging behind")
		servers.Execute(t, copied, "SELECT pg_wal_replay_resume()")
		poll.Until(t, "the standby has caught up", rows(108))
		if events, _, err := q.read(p.last); err != nil || len(events) != 5 {
			t.Errorf("%d events, %v", len(events), err)
		}
	})
	t.Run("tellsLagFromDeletedRows", func(t *testing.T) {
		q := newPuller(t, standby.URL("postgres"), spec)
		servers.Execute(t, open, "BEGIN; INSERT INTO attempts VALUES (109, 'u', 'i', 's', true, '2024-01-01', 5)")
		servers.LoadAttempts(t, c, "attempts", 110, 1)
		poll.Until(t, "the standby has the later transaction", rows(109))
		servers.Execute(t, copied, "SELECT pg_wal_replay_pause()")
		servers.Execute(t, open, "COMMIT")
		p.pull(2)
		if _, _, err := q.src.Plan(t.Context(), p.last); err == nil || errors.Is(err, postgres.ErrRowsChanged) {
			t.Errorf("got %v, want an error about the lag", err)
		}

		servers.Execute(t, copied, "SELECT pg_wal_replay_resume()")
		servers.Execute(t, c, "DELETE FROM attempts WHERE id <= 10")
		poll.Until(t, "the standby has deleted the rows", rows(100))
		if _, _, err := q.src.Plan(t.Context(), p.last); !errors.Is(err, postgres.ErrRowsChanged) {
			t.Errorf("got %v, want %v", err, postgres.ErrRowsChanged)
		}
	})
}

func TestInteropPostgres_ReadsChangingRowsAsPlanned(t *testing.T) {
	url := servers.StartPostgres(t).URL("postgres")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable)
	servers.LoadAttempts(t, c, "attempts", 1, 100)
	p := newPuller(t, url, settings.Postgres{Table: "attempts"})
	plan, _, err := p.src.Plan(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 { // a reread has two passes
		servers.Execute(t, c, "UPDATE attempts SET ms = ms + 1")
		if events, _, err := p.read(plan); err != nil || len(events) != 100 {
			t.Fatalf("got %d events and error %v, want 100 events", len(events), err)
		}
	}
}

// TestInteropPostgres_HandlesTransactionIDWraparound advances the transaction ids past 2³², where the 32-bit xmin wraps around.
func TestInteropPostgres_HandlesTransactionIDWraparound(t *testing.T) {
	s := servers.StartPostgres(t, "autovacuum=off")
	url := s.URL("postgres")
	c := servers.ConnectPostgres(t, url)
	servers.Execute(t, c, servers.AttemptsTable)
	servers.LoadAttempts(t, c, "attempts", 1, 100)
	p := newPuller(t, url, settings.Postgres{Table: "attempts"})
	p.pull(100)
	servers.Execute(t, c, "VACUUM FREEZE")
	s.Stop(syscall.SIGINT)
	// Move the server to 5,000 transactions before the wraparound.
	const turn, before, perFile = 1 << 32, 5000, 1 << 20
	s.Tool("pg_resetwal", "-D", s.Data(), "-x", fmt.Sprint(turn-before))
	status := filepath.Join(s.Data(), "pg_xact", fmt.Sprintf("%04X", (turn-before)/perFile))
	if err := os.WriteFile(status, make([]byte, perFile/4), 0o666); err != nil {
		t.Fatal(err)
	}
	if s.As != nil {
		if err := os.Chown(status, int(s.As.Uid), int(s.As.Gid)); err != nil {
			t.Fatal(err)
		}
	}
	s.Start("autovacuum=off")
	c = servers.ConnectPostgres(t, url)
	spend := func(n int) {
		servers.Execute(t, c, fmt.Sprintf("DO $$ BEGIN FOR k IN 1..%d LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END $$", n))
	}
	p.pull(0)
	servers.LoadAttempts(t, c, "attempts", 101, 10)
	p.pull(10)
	open := servers.ConnectPostgres(t, url)
	servers.Execute(t, open, "BEGIN; INSERT INTO attempts VALUES (111, 'u', 'i', 's', true, '2024-01-01', 5)")
	spend(before - 100)
	servers.LoadAttempts(t, c, "attempts", 112, 3)
	p.pull(3)
	spend(200)
	servers.LoadAttempts(t, c, "attempts", 115, 3)
	servers.Execute(t, open, "COMMIT") // this transaction began before the wraparound
	p.pull(4)
	p.pull(0)
	// New transactions now reuse the first rows' xmin. Plan must report that, and a full extraction must succeed.
	spend(2000)
	_, _, err := p.src.Plan(t.Context(), p.last)
	mustBeChanged(t, err)
	again := &puller{t: t, src: p.src, columns: p.columns}
	again.pull(117)
	servers.LoadAttempts(t, c, "attempts", 118, 1)
	again.pull(1)
}
