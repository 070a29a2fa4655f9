package postgres

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/table/schema"
)

// pgIncompleteRange is a range in which planned rows are missing.
type pgIncompleteRange struct {
	at         int   // index in pgPlan.Ranges
	rows, left int64 // rows were planned for this range, and left of them are unchanged
	others     int64 // number of rows in the range that are not in the plan
}

const (
	pgNamedRanges = 3
	pgNamedKeys   = 5
)

// describeChanges returns an error that describes the planned rows that are missing. Updated rows cannot be
// distinguished from added rows, because both have a new transaction id.
func (p *Source) describeChanges(ctx context.Context, plan *pgPlan) error {
	s, err := p.connect(ctx)
	if err != nil {
		return err
	}
	defer s.close(ctx)
	t := s.target
	if err := t.checkIdentity(plan.pgIdentity); err != nil {
		return err
	}
	short, err := s.findIncomplete(ctx, t, plan)
	if err != nil {
		return err
	}
	if len(short) == 0 {
		return s.changedError(t.name, "the order of its rows has changed since the extraction was planned, possibly because a collation changed. Run the extraction again")
	}
	var missing int64
	var text []string
	for k, r := range short {
		missing += r.rows - r.left
		if k >= pgNamedRanges {
			continue
		}
		one, err := s.describe(ctx, t, plan, r)
		if err != nil {
			return err
		}
		text = append(text, one)
	}
	if more := len(short) - pgNamedRanges; more > 0 {
		text = append(text, fmt.Sprintf("and more rows in %d other ranges", more))
	}
	changes := fmt.Sprintf("%d planned rows were changed or deleted after the extraction was planned: %s", missing, strings.Join(text, "; "))
	if s.mayLagBehind(plan) {
		return s.changedError(t.name, changes)
	}
	return &dataplane.InputError{File: t.name, Text: changes + ". The next run reads the current rows", Expired: true}
}

// findIncomplete finds the ranges in which planned rows are missing.
func (s *pgSession) findIncomplete(ctx context.Context, t *pgTarget, plan *pgPlan) ([]pgIncompleteRange, error) {
	where, params := t.keyRangeSQL(plan)
	firsts := make([]string, len(plan.Ranges))
	for k, r := range plan.Ranges {
		firsts[k] = r.First
	}
	sql := fmt.Sprintf(`SELECT width_bucket(%s, $3::%s[]), count(*) FILTER (WHERE %s), count(*) FILTER (WHERE NOT %s)
FROM %s WHERE %s GROUP BY 1`, t.key, t.id.KeyType, plan.rowsSQL(s.snap.xidSQL()), plan.Taken.containsSQL(s.snap.xidSQL()), t.from, where)
	found := make([]pgIncompleteRange, len(plan.Ranges))
	for k, r := range plan.Ranges {
		found[k] = pgIncompleteRange{at: k, rows: r.Rows}
	}
	all := []string{string(params[0]), string(params[1]), pgArray(firsts)}
	err := s.forEachRow(ctx, sql, all, func(row [][]byte) error {
		var n [3]int64
		for k := range n {
			n[k], _ = strconv.ParseInt(string(row[k]), 10, 64) // the server returns a number
		}
		if k := n[0] - 1; k >= 0 && k < int64(len(found)) {
			found[k].left = n[1]
			found[k].others = n[2]
		}
		return nil
	})
	var short []pgIncompleteRange
	for _, r := range found {
		if r.left != r.rows {
			short = append(short, r)
		}
	}
	return short, err
}

// describe returns a message about an incomplete range. It lists the first few keys of rows that were updated or added
// there since the plan was made.
func (s *pgSession) describe(ctx context.Context, t *pgTarget, plan *pgPlan, r pgIncompleteRange) (string, error) {
	key := plan.Key
	less := "<="
	last := plan.Last
	if r.at+1 < len(plan.Ranges) {
		less = "<"
		last = plan.Ranges[r.at+1].First
	}
	first := plan.Ranges[r.at].First
	text := fmt.Sprintf("%d of %d with %s from %s", r.rows-r.left, r.rows, key, schema.ClipValue(first))
	text += " to "
	if less == "<" {
		text += "before "
	}
	text += schema.ClipValue(last)
	if r.others == 0 {
		return text + " (gone)", nil
	}
	bounds := fmt.Sprintf("%s >= $1::%s AND %[1]s %[3]s $2::%[2]s", t.key, t.id.KeyType, less)
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE %s AND NOT %s ORDER BY 1 LIMIT %d",
		t.key, t.from, bounds, plan.Taken.containsSQL(s.snap.xidSQL()), pgNamedKeys)
	var keys []string
	err := s.forEachRow(ctx, sql, []string{first, last}, func(row [][]byte) error {
		keys = append(keys, schema.ClipValue(string(row[0])))
		return nil
	})
	if r.others > pgNamedKeys {
		keys = append(keys, "…")
	}
	return fmt.Sprintf("%s (%d changed, or added since: %s)", text, r.others, strings.Join(keys, ", ")), err
}

// pgArray returns the text form of an array.
func pgArray(items []string) string {
	quoted := make([]string, len(items))
	for k, s := range items {
		quoted[k] = pgArrayItem(s)
	}
	return "{" + strings.Join(quoted, ",") + "}"
}

// pgArrayItem quotes an element for the text form of an array.
func pgArrayItem(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(s) + `"`
}
