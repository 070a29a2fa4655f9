package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// RowSecurityNotice begins the warning about row-level security.
const RowSecurityNotice = "row-level security may hide rows from cohort"

// pgRowSecurityRoutine is the server's function that refuses a statement while row_security is off. The SQLSTATE is that of any
// missing privilege, and the message may be translated.
const pgRowSecurityRoutine = "check_enable_rls"

// rowSecurityError means that a policy would have filtered the rows of a statement.
type rowSecurityError struct{ *dataplane.InputError }

func (e rowSecurityError) Unwrap() error { return e.InputError }

func (p *Source) newRowSecurityError(e *pgconn.PgError) error {
	text := fmt.Sprintf("%s (%s). If that is not intended, give the user in the URL, or the owner of the view, "+
		"a policy for all rows or the attribute BYPASSRLS", RowSecurityNotice, value.OneLine(e.Message))
	return rowSecurityError{&dataplane.InputError{File: p.name(), Text: text}}
}

// WarnOfHiddenRows implements source.RowHider. It connects to the server only if no plan has been made.
func (p *Source) WarnOfHiddenRows(ctx context.Context) (string, error) {
	if p.knowsRowSecurity {
		return p.rowSecurity, nil
	}
	s, err := p.connect(ctx)
	if err != nil {
		return "", p.describeDenied(ctx, err, p.spec.Key)
	}
	defer s.close(ctx)
	err = s.detectRowSecurity(ctx)
	return p.rowSecurity, err
}

// detectRowSecurity sets Source.rowSecurity. It reads one row with row_security off, which fails if a policy applies. Unlike
// row_security_active, this also covers the tables behind views and table functions. MATERIALIZED keeps the server from choosing
// a plan that is fast only if a row is found early.
func (s *pgSession) detectRowSecurity(ctx context.Context) error {
	if err := s.execute(ctx, "SAVEPOINT probe; SET LOCAL row_security = off"); err != nil {
		return err
	}
	sql := "WITH probe AS MATERIALIZED (SELECT FROM " + s.target.from + ") SELECT FROM probe LIMIT 1"
	err := s.forEachRow(ctx, sql, nil, discardRow)
	s.p.rowSecurity = ""
	if refusal, applies := errors.AsType[rowSecurityError](err); applies {
		s.p.rowSecurity = refusal.Text
	} else if err != nil {
		return err
	}
	s.p.knowsRowSecurity = true
	return s.execute(ctx, "ROLLBACK TO probe; RELEASE probe")
}

// checkVisible returns an error if row-level security applies, and a target that had rows at the last plan now has none.
func (s *pgSession) checkVisible(before, now int64) error {
	if s.p.rowSecurity == "" || before == 0 || now > 0 {
		return nil
	}
	text := fmt.Sprintf("it had %d rows, but now no row is visible: %s", before, s.p.rowSecurity)
	return &dataplane.InputError{File: s.target.name, Text: text}
}

// plansRowSecurity returns the value of RowSecurity for a new plan.
func (p *Source) plansRowSecurity() bool { return p.RecordsRowSecurity && p.rowSecurity != "" }

// hasRowSecurityChanged reports whether row-level security has begun or ceased to apply since a plan, which may be nil. A new plan is
// then needed even without new rows, because a run with the same plan reuses the earlier result and its warnings.
func (s *pgSession) hasRowSecurityChanged(since *pgPlan) bool {
	if since == nil || !s.p.RecordsRowSecurity {
		return false
	}
	return since.RowSecurity != s.p.plansRowSecurity() && s.acceptsChangesSince(since)
}
