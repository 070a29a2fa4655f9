package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/schema"
)

// Read implements source.Source.
func (p *Source) Read(ctx context.Context, raw json.RawMessage, r *table.Reader) error {
	names := r.Names()
	if p.ReadsAll() {
		return p.describeDenied(ctx, p.readAll(ctx, raw, r), append(names[:], p.spec.Key)...)
	}
	return p.describeDenied(ctx, p.readNew(ctx, raw, r), append(names[:], p.spec.Key, pgXmin)...)
}

// readNew passes the rows of a plan to r. One statement returns them, sorted by key. The server
// decides whether to use the key's index or to sort. While the rows arrive, their keys are compared
// with the plan's ranges.
func (p *Source) readNew(ctx context.Context, raw json.RawMessage, r *table.Reader) error {
	if string(raw) == "null" {
		return nil // the table had no rows at planning time
	}
	plan, err := decodePgPlan(raw)
	if err == nil && plan == nil {
		err = errPgPlan
	}
	if err != nil {
		return &dataplane.InputError{File: p.name(), Text: err.Error()}
	}
	check := &pgRowCheck{plan: plan}
	err = p.read(ctx, plan, check, r)
	if errors.Is(err, errNotPlanned) {
		return p.describeChanges(ctx, plan)
	}
	return err
}

// read reads the rows of a plan. It returns errNotPlanned if the rows do not match the plan.
func (p *Source) read(ctx context.Context, plan *pgPlan, check *pgRowCheck, r *table.Reader) error {
	s, err := p.resume(ctx, pgFullPlan{})
	if err != nil {
		return err
	}
	defer p.suspend(ctx, s)
	t := s.target
	if err := t.checkIdentity(plan.pgIdentity); err != nil {
		return err
	}
	cols, err := t.selectColumns(r.Mapper, p.spec.Key)
	if err != nil {
		return err
	}
	where, params := t.keyRangeSQL(plan)
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE %s AND %s ORDER BY %s",
		strings.Join(cols.names, ", "), t.from, where, plan.rowsSQL(s.snap.xidSQL()), t.key)
	err = s.stream(ctx, t, sql, params, cols, r, func(row [][]byte) error {
		if !check.accept(row[0]) {
			return errNotPlanned
		}
		return nil
	})
	if err == nil && !check.complete() {
		return errNotPlanned
	}
	return err
}

// stream runs a statement that selects the columns c, and passes its rows to r. It calls check with each row first.
func (s *pgSession) stream(
	ctx context.Context, t *pgTarget, sql string, params [][]byte, c *pgColumns, r *table.Reader, check func(row [][]byte) error,
) error {
	rows := s.conn.ExecParams(ctx, sql, params, nil, nil, c.formats)
	var v schema.Values
	var text []byte
	var key []byte
	at := func() string { return fmt.Sprintf("%s, %s %s", t.name, s.p.spec.Key, schema.ClipValue(string(key))) }
	for rows.NextRow() {
		row := rows.Values()
		key = row[0]
		err := check(row)
		if err != nil {
			return err
		}
		if text, err = c.values(row, text[:0], &v); err != nil {
			return fmt.Errorf("%s: %w", at(), err)
		}
		err = r.Row(at, &v)
		if errors.Is(err, decode.ErrEnough) && s.p.held != nil {
			_, _ = rows.Close() // skip the remaining rows, so that the next read can use the plan's transaction; see suspend
		}
		if err != nil {
			return err
		}
	}
	if _, err := rows.Close(); err != nil {
		return s.p.queryError(ctx, err)
	}
	return nil
}

// keyRangeSQL returns the SQL condition for keys between the plan's lowest and highest key, and its parameters.
func (t *pgTarget) keyRangeSQL(plan *pgPlan) (string, [][]byte) {
	return fmt.Sprintf("%s >= $1::%s AND %[1]s <= $2::%[2]s", t.key, t.id.KeyType),
		[][]byte{[]byte(plan.Ranges[0].First), []byte(plan.Last)}
}

// errNotPlanned means that the rows from the server do not match the plan.
var errNotPlanned = errors.New("the server's rows do not match the plan")

// pgRowCheck compares rows with the ranges of a plan as they arrive. The first key of each range must appear at its
// planned position.
type pgRowCheck struct {
	plan  *pgPlan
	rows  int64  // number of rows so far
	next  int    // index of the next range
	begin int64  // number of planned rows before the next range
	last  []byte // key of the row at the plan's last position, once it has arrived
}

// accept checks the key of the next row. It returns false if the plan has a different row at that position.
func (c *pgRowCheck) accept(key []byte) bool {
	if c.rows == c.begin && c.next < len(c.plan.Ranges) {
		r := c.plan.Ranges[c.next]
		if string(key) != r.First {
			return false
		}
		c.begin += r.Rows
		c.next++
	}
	c.rows++
	if c.rows == c.plan.New {
		c.last = append(c.last, key...)
	}
	return c.rows <= c.plan.New
}

// complete reports whether all rows of the plan have arrived.
func (c *pgRowCheck) complete() bool { return c.rows == c.plan.New && string(c.last) == c.plan.Last }
