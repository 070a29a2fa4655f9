// Package postgres reads event logs from PostgreSQL tables and queries.
package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/storage/secret"
)

// Source implements source.Source for a table or a query on PostgreSQL 14 or newer. Rows are selected by the
// transaction that wrote them (see xidSet), so an increment also includes the rows of transactions that committed late.
// Plan returns ErrRowsChanged if extracted rows have changed. It runs in a single read-only transaction, and keeps that
// snapshot for Read. Without the snapshot, Read reports updated rows as expired. For full mode, see pgFullPlan.
type Source struct {
	// Watched has the column expressions whose values must not change after a row has been extracted; see contentSQL.
	Watched []string

	spec   settings.Postgres
	config *pgconn.Config
	held   *pgHeldTransaction // transaction that Plan left open for Read

	rowSecurity      string // describes the row-level security that applies; empty if none does
	knowsRowSecurity bool   // rowSecurity is valid
	wasStandby       bool   // the last session was on a standby
}

// ErrRowsChanged means that the table is that of the last plan, but extracted rows were updated or deleted.
var ErrRowsChanged = errors.New("previously extracted rows were updated or deleted")

const (
	pgConnectTime = 10 * time.Second // connection timeout for each address of the server
	pgMaxRanges   = 2_000            // maximum ranges per plan; with more rows, the ranges get longer
)

// Open checks the settings and resolves the URL. Only Plan and Read connect to the server.
func Open(_ context.Context, s settings.Postgres) (*Source, error) {
	if (s.Table == "") == (s.Query == "") {
		return nil, &dataplane.InputError{File: "source.postgres", Text: "set exactly one of table and query"}
	}
	if s.Batch < 0 {
		return nil, &dataplane.InputError{File: "source.postgres.batch", Text: fmt.Sprintf("%d is not a number of rows", s.Batch)}
	}
	s = s.Filled()
	if s.Mode != "" && s.Mode != settings.PostgresFull {
		return nil, &dataplane.InputError{File: "source.postgres.mode", Text: fmt.Sprintf("%q is unknown to this worker", s.Mode)}
	}
	url, err := secret.ResolveSetting("source.postgres.url", s.URL)
	if err != nil {
		return nil, err
	}
	p := &Source{spec: s}
	if p.config, err = pgconn.ParseConfig(url); err != nil {
		return nil, &dataplane.InputError{File: p.urlName(), Text: "it is not a PostgreSQL URL: use postgres://USER:PASSWORD@HOST:PORT/DATABASE"}
	}
	p.config.RuntimeParams[pgApplicationName] = "cohort"
	// With keep-alives, a vanished server is noticed within minutes.
	p.config.DialFunc = (&net.Dialer{KeepAlive: 15 * time.Second}).DialContext
	if p.config.ConnectTimeout == 0 || p.config.ConnectTimeout > pgConnectTime {
		p.config.ConnectTimeout = pgConnectTime
	}
	return p, nil
}

// urlName returns the URL's name for messages. It shows the secret reference, not the URL itself.
func (p *Source) urlName() string { return fmt.Sprintf("source.postgres.url (%s)", p.spec.URL) }

// name returns the name of the table or query for messages.
func (p *Source) name() string {
	if p.spec.Table != "" {
		return p.spec.Table
	}
	return "source.postgres.query"
}

// Close closes the connection that Plan has left open for Read, if there is one.
func (p *Source) Close() error {
	p.release(context.Background())
	return nil
}

// Plan implements source.Source.
func (p *Source) Plan(ctx context.Context, last json.RawMessage) (plan json.RawMessage, more bool, err error) {
	if p.ReadsAll() {
		plan, more, err = p.planAll(ctx, last)
		return plan, more, p.describeFailure(ctx, err, p.spec.Key)
	}
	plan, more, err = p.planNew(ctx, last)
	return plan, more, p.describeFailure(ctx, err, p.spec.Key, pgXmin)
}

// planNew returns a plan for the rows that last does not cover. It scans the table once to count rows and transactions.
// If there are new rows, it scans the table again to divide them into key ranges.
func (p *Source) planNew(ctx context.Context, last json.RawMessage) (json.RawMessage, bool, error) {
	before, err := decodePgPlan(last)
	if err != nil {
		return nil, false, &dataplane.InputError{File: p.name(), Text: err.Error()}
	}
	p.release(ctx)
	s, err := p.connect(ctx)
	if err != nil {
		return nil, false, err
	}
	defer p.suspend(ctx, s)
	t := s.target
	if err := s.checkContinues(t, before); err != nil {
		return nil, false, err
	}
	if err := s.detectRowSecurity(ctx); err != nil {
		return nil, false, err
	}
	sum, err := s.summary(ctx, t, before)
	if err != nil {
		return nil, false, err
	}
	if sum.rows == sum.oldRows {
		if s.hasRowSecurityChanged(before) {
			return nil, false, ErrRowsChanged
		}
		return last, false, nil
	}
	plan := s.plan(t, sum, before)
	if err := s.ranges(ctx, t, sum, plan); err != nil {
		return nil, false, err
	}
	p.held = &pgHeldTransaction{session: s}
	raw, err := json.Marshal(plan)
	return raw, err == nil, err
}
