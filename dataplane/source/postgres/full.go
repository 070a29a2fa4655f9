package postgres

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/settings"
	"cohort/dataplane/table"
)

// Full mode (source.postgres.mode: full) reads all rows in each run. It is for sources in which new rows cannot be told
// from old ones: views without xmin, foreign tables, and tables whose rows are updated. Each run's dataset replaces the
// previous dataset.
//
// A full-mode plan holds the row count and a sum of the rows' content hashes, instead of transaction ids. Plan keeps
// its transaction open for Read, so Read sees the same snapshot even if the table changes constantly. This works only
// for the attempt that made the plan. A later attempt, after an outage or on another worker, reads the current rows and
// compares the count and the sum. If they differ, it returns an error, and the next run makes a new plan.
//
// The sum detects accidental changes, but not rows that are crafted to give the same sum. Foreign tables whose server
// has no snapshots, and queries with functions such as random(), may differ even between Plan and Read. That also
// causes an error.

// pgFullPlan is the plan in full mode. It identifies the rows by their count and checksum.
type pgFullPlan struct {
	Version int    `json:"version"`
	Source  string `json:"source"`     // the table's name, or the hash of the query
	Rows    int64  `json:"rows"`       // total number of rows
	Sum     uint64 `json:"sum,string"` // sum of the rows' content hashes, modulo 2⁶⁴

	RowSecurity bool `json:"row_security,omitempty"` // as in pgPlan
}

// pgFullVersion differs from every pgPlanVersion, so that the two kinds of plan cannot be confused.
const pgFullVersion = 1001

// pgSameOrder makes the server read tables in the same order each time, since functions such as
// row_number() may depend on it.
const pgSameOrder = "SET LOCAL synchronize_seqscans = off; SET LOCAL max_parallel_workers_per_gather = 0"

// pgFullHint is the advice in errors about sources whose new rows cannot be distinguished from old rows.
const pgFullHint = "set source.postgres.mode to full, which reads everything in each run"

// pgHeldTransaction is the open transaction in which a plan was made.
type pgHeldTransaction struct {
	session *pgSession
	plan    pgFullPlan // zero unless the source is in full mode
}

// ReadsAll reports whether each plan covers the entire content of the source.
func (p *Source) ReadsAll() bool { return p.spec.Mode == settings.PostgresFull }

// decodePgFullPlan decodes and checks a full-mode plan.
func decodePgFullPlan(raw json.RawMessage) (plan pgFullPlan, err error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	if d.Decode(&plan) != nil || plan.Version != pgFullVersion || plan.Rows < 0 || plan.Source == "" {
		return plan, errPgPlan
	}
	return plan, nil
}

// planAll returns a plan for all rows. If the content has not changed since last, it returns last and false.
func (p *Source) planAll(ctx context.Context, last json.RawMessage) (json.RawMessage, bool, error) {
	p.release(ctx)
	s, err := p.connect(ctx)
	if err != nil {
		return nil, false, err
	}
	before, err := decodePgFullPlan(last)
	if err != nil {
		before = pgFullPlan{} // a previous plan from the other mode is ignored
	}
	plan, err := s.summarizeAll(ctx)
	if err == nil {
		err = s.checkVisible(before.Rows, plan.Rows)
	}
	if err != nil {
		s.close(ctx)
		return nil, false, err
	}
	if before == plan {
		s.close(ctx)
		return last, false, nil
	}
	p.held = &pgHeldTransaction{s, plan}
	raw, err := json.Marshal(plan)
	return raw, err == nil, err
}

// summarizeAll returns a plan for all rows that the session sees.
func (s *pgSession) summarizeAll(ctx context.Context) (plan pgFullPlan, err error) {
	if err := s.detectRowSecurity(ctx); err != nil {
		return plan, err
	}
	t := s.target
	hash, err := s.hashSQL(ctx, t)
	if err != nil {
		return plan, err
	}
	row, err := s.queryTotals(ctx, fmt.Sprintf("SELECT count(*), coalesce(sum(%s), 0) FROM %s", hash, t.from))
	if err != nil {
		return plan, err
	}
	rows, err := strconv.ParseInt(row[0], 10, 64)
	sum, ok := new(big.Int).SetString(row[1], 10)
	if err != nil || !ok {
		return plan, fmt.Errorf("%s: cannot parse the server's counts", t.name)
	}
	sum.And(sum, new(big.Int).SetUint64(math.MaxUint64))
	return pgFullPlan{Version: pgFullVersion, Source: t.id.Source, Rows: rows, Sum: sum.Uint64(), RowSecurity: s.p.rowSecurity != ""}, nil
}

// hashSQL returns the SQL for the hash of a row's content. It covers all columns that the user may read.
func (s *pgSession) hashSQL(ctx context.Context, t *pgTarget) (string, error) {
	columns := "q.*"
	if t.id.OID != 0 {
		const list = `SELECT 'q.' || quote_ident(attname) FROM pg_attribute
WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped AND has_column_privilege(attrelid, attnum, 'SELECT') ORDER BY attnum`
		var names []string
		err := s.forEachRow(ctx, list, []string{strconv.FormatUint(uint64(t.id.OID), 10)}, func(row [][]byte) error {
			names = append(names, string(row[0]))
			return nil
		})
		if err != nil {
			return "", err
		}
		columns = strings.Join(names, ", ")
	}
	return fmt.Sprintf(`hashtextextended(ROW(%s)::text COLLATE "C", 0)`, columns), nil
}

// readAll passes all rows to r, sorted by key and then by hash. It returns an error if they do not match the plan.
func (p *Source) readAll(ctx context.Context, raw json.RawMessage, r *table.Reader) error {
	plan, err := decodePgFullPlan(raw)
	if err != nil {
		return &dataplane.InputError{File: p.name(), Text: err.Error()}
	}
	s, err := p.resume(ctx, plan)
	if err != nil {
		return err
	}
	defer p.suspend(ctx, s)
	t := s.target
	hash, err := s.hashSQL(ctx, t)
	if err != nil {
		return err
	}
	cols, err := t.selectColumns(r.Mapper, p.spec.Key)
	if err != nil {
		return err
	}
	cols.names = append(cols.names, hash)
	cols.formats = append(cols.formats, pgBinary)
	sql := fmt.Sprintf("SELECT %s FROM %s ORDER BY 1, %d", strings.Join(cols.names, ", "), t.from, len(cols.names))
	found := pgFullPlan{Version: pgFullVersion, Source: t.id.Source, RowSecurity: plan.RowSecurity}
	err = s.stream(ctx, t, sql, nil, cols, r, func(row [][]byte) error {
		found.Rows++
		found.Sum += binary.BigEndian.Uint64(row[len(row)-1])
		return nil
	})
	if err != nil || found == plan || r.Again {
		return err
	}
	return s.changedError(t.name, fmt.Sprintf("its content has changed since the extraction was planned (%d rows then, %d now). Run the extraction again",
		plan.Rows, found.Rows))
}

// resume returns the session in which the plan was made, or a new one if it was made elsewhere.
func (p *Source) resume(ctx context.Context, plan pgFullPlan) (*pgSession, error) {
	if p.held != nil && p.held.plan == plan {
		return p.held.session, nil
	}
	p.release(ctx)
	return p.connect(ctx)
}

// suspend ends a plan or a read. The session in which the plan was made stays open, because table.Reader.Resolve may read the rows
// several times. It is closed only if its transaction has failed, or if its last query was abandoned.
func (p *Source) suspend(ctx context.Context, s *pgSession) {
	const inTransaction = 'T'
	switch {
	case p.held == nil:
		s.close(ctx)
	case s.conn.IsBusy() || s.conn.IsClosed() || s.conn.TxStatus() != inTransaction:
		p.release(ctx)
	}
}

// release closes the session that Plan has left open, if there is one.
func (p *Source) release(ctx context.Context) {
	if p.held != nil {
		p.held.session.close(ctx)
		p.held = nil
	}
}
