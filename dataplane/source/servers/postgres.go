//go:build interop

package servers

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane/support/poll"
	"cohort/dataplane/support/porttest"
)

// Postgres is a real server with its own directory. It is stopped when the test ends.
type Postgres struct {
	t    testing.TB
	bin  string
	dir  string
	Port int
	As   *syscall.Credential // user that runs the server; nil for the current user
	cmd  *exec.Cmd
	out  bytes.Buffer
}

// The login of the superuser.
const (
	PostgresUser     = "cohort_admin"
	PostgresPassword = "s3cret-of-the-server"
)

// StartPostgres initialises and starts a server. Each option is a setting of the form "name=value".
func StartPostgres(t testing.TB, options ...string) *Postgres {
	t.Helper()
	s := NewPostgres(t)
	password := filepath.Join(s.dir, "password")
	if err := os.WriteFile(password, []byte(PostgresPassword), 0o644); err != nil {
		t.Fatal(err)
	}
	s.Tool("initdb", "--pgdata", s.Data(), "--auth=scram-sha-256", "--username="+PostgresUser, "--pwfile="+password,
		"--encoding=UTF8", "--locale=C.UTF-8", "--no-sync")
	s.Start(options...)
	return s
}

// NewPostgres creates the server's directory and finds its programs. If the tests run as root, it selects the postgres
// user, because the server refuses to run as root.
func NewPostgres(t testing.TB) *Postgres {
	t.Helper()
	found, err := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if err != nil || len(found) == 0 {
		t.Fatalf("no PostgreSQL server here (%v): run .ci/interop/postgres/install", err)
	}
	dir, err := os.MkdirTemp("", "cohort-postgres-") //nolint:usetesting // other users cannot access t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	s := &Postgres{t: t, bin: filepath.Dir(found[len(found)-1]), dir: dir, Port: FreePort(t)}
	if os.Getuid() == 0 {
		u, err := user.Lookup("postgres")
		if err != nil {
			t.Fatal(err)
		}
		uid, _ := strconv.ParseUint(u.Uid, 10, 32) // ids are numeric on Linux
		gid, _ := strconv.ParseUint(u.Gid, 10, 32)
		s.As = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		if err := os.Chown(dir, int(uid), int(gid)); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// Data returns the data directory.
func (s *Postgres) Data() string { return filepath.Join(s.dir, "data") }

// command returns a command for one of the server's programs. The program is terminated if the test process exits.
func (s *Postgres) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.bin, name), args...) //nolint:noctx // Pdeathsig ends it
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "PGPASSWORD="+PostgresPassword)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.As, Pdeathsig: syscall.SIGQUIT}
	return cmd
}

// Tool runs one of the programs of PostgreSQL.
func (s *Postgres) Tool(name string, args ...string) {
	s.t.Helper()
	if out, err := s.command(name, args...).CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

// Start starts the server with additional options.
func (s *Postgres) Start(options ...string) {
	s.t.Helper()
	args := []string{"-D", s.Data(), "-k", s.dir, "-h", "127.0.0.1", "-p", strconv.Itoa(s.Port)}
	for _, o := range append([]string{"fsync=off", "max_prepared_transactions=10", "shared_buffers=256MB", "max_wal_size=4GB"}, options...) {
		args = append(args, "-c", o)
	}
	s.cmd = s.command("postgres", args...)
	s.cmd.Stdout = &s.out
	s.cmd.Stderr = &s.out
	if err := s.cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { s.Stop(syscall.SIGINT) })
	poll.Until(s.t, "the server answers", func() bool {
		c, err := pgconn.Connect(s.t.Context(), s.URL("postgres"))
		if err != nil {
			return false
		}
		return c.Close(s.t.Context()) == nil
	})
}

// Stop stops the server. SIGINT causes a fast but graceful shutdown, and SIGQUIT simulates a crash.
func (s *Postgres) Stop(signal os.Signal) {
	if s.cmd == nil {
		return
	}
	_ = s.cmd.Process.Signal(signal)
	_ = s.cmd.Wait() // the exit status after a signal does not matter
	s.cmd = nil
}

// URL returns the superuser's URL for a database.
func (s *Postgres) URL(database string) string {
	return fmt.Sprintf("postgres://%s:%s@127.0.0.1:%d/%s?sslmode=disable", PostgresUser, PostgresPassword, s.Port, database)
}

// SocketURL is like URL, but connects through the Unix socket. Its buffer is small and, unlike TCP's, never grows.
func (s *Postgres) SocketURL(database string) string {
	return fmt.Sprintf("postgres://%s:%s@/%s?host=%s&port=%d", PostgresUser, PostgresPassword, database, s.dir, s.Port)
}

// Database creates an empty database and returns its URL.
func (s *Postgres) Database(t testing.TB, name string) string {
	t.Helper()
	Execute(t, ConnectPostgres(t, s.URL("postgres")), "CREATE DATABASE "+name)
	return s.URL(name)
}

// ConnectPostgres opens a connection for a test.
func ConnectPostgres(t testing.TB, url string) *pgconn.PgConn {
	t.Helper()
	c, err := pgconn.Connect(context.Background(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(context.Background()) }) // it may already be closed
	return c
}

// Fatal is the subset of methods that both testing.T and rapid.T have.
type Fatal interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Execute runs statements.
func Execute(t Fatal, c *pgconn.PgConn, sql string) {
	t.Helper()
	if _, err := c.Exec(context.Background(), sql).ReadAll(); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
}

// FreePort returns a loopback port that is not in use.
func FreePort(t testing.TB) int {
	t.Helper()
	return int(netip.MustParseAddrPort(porttest.Address(t)).Port())
}

// AttemptsTable is the SQL that creates a typical table of attempts.
const AttemptsTable = `CREATE TABLE attempts (
id bigint GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, student text, item text, skill text, correct boolean, at timestamptz, ms integer)`

// LoadAttempts adds n generated attempts with the ids first to first + n − 1. It uses COPY, which loads about a million
// rows per second.
func LoadAttempts(t testing.TB, c *pgconn.PgConn, table string, first, n int) {
	t.Helper()
	r := &attemptLines{next: first, end: first + n}
	if _, err := c.CopyFrom(context.Background(), r, "COPY "+table+" (id, student, item, skill, correct, at, ms) FROM STDIN"); err != nil {
		t.Fatal(err)
	}
}

// attemptLines is a reader that generates rows in the text format of COPY.
type attemptLines struct {
	next, end int
	buf       []byte
}

func (a *attemptLines) Read(p []byte) (int, error) {
	for ; len(a.buf) < len(p) && a.next < a.end; a.next++ {
		k := a.next
		at := time.UnixMicro(1_700_000_000_000_000 + int64(k)*7_654_321).UTC()
		a.buf = fmt.Appendf(a.buf, "%d\tu%d\ti%d\ts%d\t%t\t%s\t%d\n",
			k, k*7919%20_011, k*104_729%5003, k*104_729%5003%120, k*31%10 < 6, at.Format("2006-01-02 15:04:05.999999Z07:00"), 500+k*37%60_000)
	}
	if len(a.buf) == 0 {
		return 0, io.EOF
	}
	n := copy(p, a.buf)
	a.buf = a.buf[:copy(a.buf, a.buf[n:])]
	return n, nil
}
