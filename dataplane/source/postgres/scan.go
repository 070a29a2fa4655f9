package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"cohort/dataplane"
)

// pgSummary has the totals of a table.
type pgSummary struct {
	rows, oldRows int64   // total number of rows, and the number that earlier plans cover
	sum, oldSum   string  // sums of the key hashes of all rows, and of the rows that earlier plans cover
	ids           []int64 // the rows' distinct transaction IDs that are at or above the snapshot's xmin
	first, last   string  // lowest and highest key of the new rows; valid only if hasRange is true
	hasRange      bool

	content, oldContent string // like sum and oldSum, but of the contentSQL hashes; empty if not computed
}

// checkContinues returns an error if the previous plan belongs to a different target or server.
func (s *pgSession) checkContinues(t *pgTarget, before *pgPlan) error {
	if before == nil {
		return nil
	}
	if err := t.checkIdentity(before.pgIdentity); err != nil {
		return err
	}
	if s.snap.xmax < before.Xmax {
		return s.changedError(t.name, "the server has fewer transactions than at the last extraction, so it was replaced or restored: "+extractAgain)
	}
	return nil
}

// changedError returns the error for rows that do not match a plan. It is an *InputError, except on a standby. There it
// is retryable, because the standby may only be lagging.
func (s *pgSession) changedError(file, text string) error {
	if s.snap.standby {
		return fmt.Errorf("%s: %s (the server is a standby, so it may only be lagging behind)", file, text)
	}
	return &dataplane.InputError{File: file, Text: text}
}

// summary computes the totals of the table in one scan, and checks them against the previous plan.
func (s *pgSession) summary(ctx context.Context, t *pgTarget, before *pgPlan) (*pgSummary, error) {
	row, err := s.queryTotals(ctx, s.summarySQL(t, before))
	if err != nil {
		return nil, err
	}
	var n [4]int64
	for k := range n {
		if n[k], err = strconv.ParseInt(row[k], 10, 64); err != nil {
			return nil, fmt.Errorf("%s: cannot parse the server's counts", t.name)
		}
	}
	sum := &pgSummary{rows: n[0], oldRows: n[1], sum: row[4], oldSum: row[5], first: row[7], last: row[8], hasRange: pgHasMin(t.keyOID)}
	if t.contentSQL(s.p.Watched) != "" {
		sum.content = row[9]
		sum.oldContent = row[10]
	}
	if n[2] > 0 {
		return nil, &dataplane.InputError{File: t.name, Column: s.p.spec.Key, Text: fmt.Sprintf("the key is NULL in %d rows", n[2])}
	}
	if n[3] > 0 {
		return nil, &dataplane.InputError{File: t.name, Column: pgXmin, Text: fmt.Sprintf("the column is NULL in %d rows", n[3])}
	}
	if sum.ids, err = parsePgIDs(row[6]); err != nil {
		return nil, fmt.Errorf("%s: %w", t.name, err)
	}
	if before != nil {
		if err := s.checkVisible(before.Rows, sum.rows); err != nil {
			return nil, err
		}
	}
	return sum, s.checkUnchanged(t, sum, before)
}

// mayLagBehind reports whether a standby may not have replayed all transactions that a plan could see. Rows that it has yet to
// receive would look deleted.
func (s *pgSession) mayLagBehind(plan *pgPlan) bool { return s.snap.standby && s.snap.xmin < plan.Xmax }

// summarySQL returns the statement that computes a pgSummary. OFFSET 0 keeps the server from merging the inner SELECT
// into the outer one, so that its expressions are computed once per row.
func (s *pgSession) summarySQL(t *pgTarget, before *pgPlan) string {
	hash := fmt.Sprintf(`hashtextextended(%s::text COLLATE "C", 0)`, t.key)
	if slices.Contains([]uint32{pgOIDInt2, pgOIDInt4, pgOIDInt8}, t.keyOID) {
		hash = fmt.Sprintf("hashint8extended(%s::bigint, 0)", t.key)
	}
	bounds := "NULL, NULL"
	if pgHasMin(t.keyOID) {
		bounds = "min(k) FILTER (WHERE NOT old), max(k) FILTER (WHERE NOT old)"
	}
	content := t.contentSQL(s.p.Watched)
	contentSums := ""
	if content != "" {
		content = ", " + content + " AS c"
		contentSums = ", sum(c), sum(c) FILTER (WHERE old)"
	}
	return fmt.Sprintf(`SELECT count(*), count(*) FILTER (WHERE old), count(*) FILTER (WHERE k IS NULL), count(*) FILTER (WHERE id IS NULL),
coalesce(sum(h), 0), coalesce(sum(h) FILTER (WHERE old), 0), array_agg(DISTINCT id) FILTER (WHERE id >= %d), %s%s
FROM (SELECT %s AS k, %s AS id, %s AS h, %s AS old%s FROM %s OFFSET 0) AS r`,
		s.snap.xmin, bounds, contentSums, t.key, s.snap.xidSQL(), hash, before.taken().containsSQL(s.snap.xidSQL()), content, t.from)
}

// taken returns the transactions that this and all earlier plans cover, or nil if p is nil.
func (p *pgPlan) taken() *xidSet {
	if p == nil {
		return nil
	}
	return &p.Taken
}

// checkUnchanged returns ErrRowsChanged if the rows that were extracted before have changed since. A lagging standby gives a
// retryable error instead.
func (s *pgSession) checkUnchanged(t *pgTarget, sum *pgSummary, before *pgPlan) error {
	if before == nil {
		return nil
	}
	hasSameRows := sum.oldRows == before.Rows && sum.oldSum == before.Sum
	switch {
	case hasSameRows && !sum.hasOtherContent(before):
		return nil
	case s.mayLagBehind(before):
		return s.changedError(t.name, "previously extracted rows are missing or have changed")
	}
	return ErrRowsChanged
}

// plan returns a plan for the rows in the snapshot that the previous plan does not cover. The caller must add the
// ranges.
func (s *pgSession) plan(t *pgTarget, sum *pgSummary, before *pgPlan) *pgPlan {
	return &pgPlan{
		Version: pgPlanVersion, pgIdentity: t.id, Xmax: s.snap.xmax,
		Taken: newXIDSet(s.snap.xmin, sum.ids), Before: before.taken(),
		Rows: sum.rows, Sum: sum.sum, New: sum.rows - sum.oldRows, Content: sum.content, RowSecurity: s.p.rowSecurity != "",
	}
}

// ranges divides the new rows into ranges of keys, and adds these to the plan. It returns an error
// if a key is not unique.
func (s *pgSession) ranges(ctx context.Context, t *pgTarget, sum *pgSummary, plan *pgPlan) error {
	if len(plan.Taken.Also) > pgMaxSpans {
		return fmt.Errorf("%s: a transaction is still open, and more than %d transactions have written rows since it began: end "+
			"the open transaction (see xact_start in pg_stat_activity)", t.name, pgMaxSpans)
	}
	long := max(int64(s.p.spec.Batch), (plan.New+pgMaxRanges-1)/pgMaxRanges)
	where := "NOT " + plan.Before.containsSQL(s.snap.xidSQL())
	params := []string(nil)
	if sum.hasRange {
		where += fmt.Sprintf(" AND %s >= $1::%s AND %[1]s <= $2::%[2]s", t.key, t.id.KeyType)
		params = []string{sum.first, sum.last}
	}
	sql := fmt.Sprintf(`SELECT n, k, twice FROM (
SELECT k, row_number() OVER w AS n, k = lag(k) OVER w AS twice FROM (SELECT %s AS k FROM %s WHERE %s) AS keys WINDOW w AS (ORDER BY k)
) AS r WHERE (n - 1) %% %d = 0 OR n = %d OR twice`, t.key, t.from, where, long, plan.New)
	var seen int64
	err := s.forEachRow(ctx, sql, params, func(row [][]byte) error {
		if string(row[2]) == "t" {
			return &dataplane.InputError{File: t.name, Column: s.p.spec.Key, Text: "the key is not unique: a value occurs in more than one row"}
		}
		n, err := strconv.ParseInt(string(row[0]), 10, 64)
		if err != nil {
			return errors.New("cannot parse the server's row numbers")
		}
		if (n-1)%long == 0 {
			plan.Ranges = append(plan.Ranges, pgRange{First: string(row[1]), Rows: min(long, plan.New-n+1)})
		}
		seen = n
		plan.Last = string(row[1])
		return nil
	})
	if err == nil && seen != plan.New {
		err = fmt.Errorf("%s: the server first counted %d rows, but then returned %d", t.name, plan.New, seen)
	}
	return err
}
