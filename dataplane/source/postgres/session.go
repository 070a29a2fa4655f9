package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
)

const pgBegin = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"

// pgSettings makes the text form of values independent of the server's configuration. It also lets the transaction stay
// open indefinitely, as a backup does, but limits the wait for a lock to 30 seconds.
const pgSettings = `SET LOCAL TimeZone = 'UTC'; SET LOCAL DateStyle = 'ISO, YMD'; SET LOCAL IntervalStyle = 'iso_8601';
SET LOCAL extra_float_digits = 1; SET LOCAL bytea_output = 'hex'; SET LOCAL client_encoding = 'UTF8';
SET LOCAL lock_timeout = '30s'; SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL jit = off`

// pgNoTransactionTimeout disables transaction_timeout on servers that have this setting (PostgreSQL 17 and later).
const pgNoTransactionTimeout = `SELECT set_config('transaction_timeout', '0', true)
WHERE current_setting('transaction_timeout', true) IS NOT NULL`

// pgMinVersion is the oldest supported PostgreSQL version. It is the first with multiranges.
const pgMinVersion = 14

// pgSession is a connection with one open transaction, and so one snapshot.
type pgSession struct {
	p      *Source
	conn   *pgconn.PgConn
	snap   pgSnapshot
	later  []pgSetting // the URL's settings that could not be sent while connecting; see dial
	target *pgTarget   // set by connect
}

// connect opens a connection, and begins a transaction in which the target is locked.
func (p *Source) connect(ctx context.Context) (*pgSession, error) {
	s, err := p.open(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.beginLocked(ctx); err != nil {
		s.close(ctx)
		return nil, err
	}
	return s, nil
}

// open opens a connection and checks the server's version.
func (p *Source) open(ctx context.Context) (*pgSession, error) {
	conn, later, err := p.dial(ctx)
	if err != nil {
		return nil, err
	}
	s := &pgSession{p: p, conn: conn, later: later}
	if major := pgMajor(conn.ParameterStatus("server_version")); major < pgMinVersion {
		s.close(ctx)
		text := fmt.Sprintf("the server is PostgreSQL %d: %d or newer is needed", major, pgMinVersion)
		return nil, &dataplane.InputError{File: p.urlName(), Text: text}
	}
	return s, nil
}

// begin begins the transaction, locks the tables, and reads the snapshot. A transaction's first SELECT takes its snapshot, so
// none may precede the locks.
func (s *pgSession) begin(ctx context.Context, tables []string) error {
	if err := s.execute(ctx, s.p.beginSQL()); err != nil {
		return err
	}
	if err := s.lock(ctx, tables); err != nil {
		return err
	}
	if err := s.applySettings(ctx, s.later); err != nil {
		return err
	}
	if err := s.execute(ctx, s.p.settingsSQL()); err != nil {
		return err
	}
	row, err := s.queryRow(ctx, "SELECT pg_current_snapshot(), age('3'::xid), pg_is_in_recovery()")
	if err != nil {
		return err
	}
	s.snap, err = parsePgSnapshot(row[0], row[1])
	s.snap.standby = row[2] == "t"
	s.p.wasStandby = s.snap.standby
	return err
}

// beginSQL returns the statements that begin the transaction. As in pg_dump, timeouts set for the server or the role
// are disabled. Timeouts in the URL are kept.
func (p *Source) beginSQL() string {
	sql := pgBegin
	if _, set := p.config.RuntimeParams["statement_timeout"]; !set {
		sql += "; SET LOCAL statement_timeout = 0"
	}
	return sql + "; " + pgSettings
}

// settingsSQL returns the statements that follow the locks and the URL's settings. It repeats pgSettings, which the URL must
// not override.
func (p *Source) settingsSQL() string {
	sql := pgSettings
	if _, set := p.config.RuntimeParams["transaction_timeout"]; !set {
		sql += "; " + pgNoTransactionTimeout
	}
	if p.ReadsAll() {
		sql += "; " + pgSameOrder
	}
	return sql
}

// execute runs statements that contain no text from the job file, and discards their results.
func (s *pgSession) execute(ctx context.Context, sql string) error {
	if _, err := s.conn.Exec(ctx, sql).ReadAll(); err != nil {
		return s.p.queryError(ctx, err)
	}
	return nil
}

// try calls run in a savepoint. If the server refuses a statement of run, try returns the refusal, and the transaction continues.
func (s *pgSession) try(ctx context.Context, run func() error) (refusal, err error) {
	if err := s.execute(ctx, "SAVEPOINT attempt"); err != nil {
		return nil, err
	}
	err = run()
	if _, isRefused := errors.AsType[*dataplane.InputError](err); isRefused {
		return err, s.execute(ctx, "ROLLBACK TO attempt; RELEASE attempt")
	}
	if err != nil {
		return nil, err
	}
	return nil, s.execute(ctx, "RELEASE attempt")
}

// discardRow is the argument of forEachRow for a statement whose rows do not matter.
func discardRow([][]byte) error { return nil }

// pgMajor returns the major version in a text like "15.18 (Debian …)" or "16beta1".
func pgMajor(version string) int {
	digits := len(version) - len(strings.TrimLeft(version, "0123456789"))
	major, _ := strconv.Atoi(version[:digits]) // 0 if there are no digits
	return major
}

// close closes the connection, which ends the transaction and any statement that still runs.
func (s *pgSession) close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = s.conn.Close(ctx) // the transaction is read-only, so nothing can be lost
}

// queryRow runs a statement that returns one row, and returns the row as text. NULL becomes an empty string.
func (s *pgSession) queryRow(ctx context.Context, sql string, params ...string) ([]string, error) {
	var got []string
	err := s.forEachRow(ctx, sql, params, func(row [][]byte) error {
		got = make([]string, len(row))
		for k, v := range row {
			got[k] = string(v)
		}
		return nil
	})
	if err == nil && got == nil {
		err = fmt.Errorf("%s: the server returned no row", s.p.name())
	}
	return got, err
}

// forEachRow runs a statement and calls take with each row, as text. The row is valid until take returns. If take
// returns an error, forEachRow returns it, and the caller must close the session without using it again.
func (s *pgSession) forEachRow(ctx context.Context, sql string, params []string, take func(row [][]byte) error) error {
	values := make([][]byte, len(params))
	for k, v := range params {
		values[k] = []byte(v)
	}
	r := s.conn.ExecParams(ctx, sql, values, nil, nil, nil)
	for r.NextRow() {
		if err := take(r.Values()); err != nil {
			return err
		}
	}
	if _, err := r.Close(); err != nil {
		return s.p.queryError(ctx, err)
	}
	return nil
}

// describeColumns returns the columns of a statement's result.
func (s *pgSession) describeColumns(ctx context.Context, sql string) ([]pgconn.FieldDescription, error) {
	d, err := s.conn.Prepare(ctx, "", sql, nil)
	if err != nil {
		return nil, s.p.queryError(ctx, err)
	}
	return d.Fields, nil
}
