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

// pgNoRowSecurity makes a statement fail if a policy applies to it.
const pgNoRowSecurity = "SET LOCAL row_security = off"

// pgRowSecurityRemedy is the advice about row-level security. A policy for all rows would not end the warning, because the server
// reports only that policies apply, and not whether they hide a row.
const pgRowSecurityRemedy = "give the attribute BYPASSRLS to the user in the URL, " +
	"or to the owner of the view or SECURITY DEFINER function that reads the table"

// rowSecurityError means that a policy would have filtered the rows of a statement.
type rowSecurityError struct {
	*dataplane.InputError
	message string // the server's message, which names the table
}

func (e rowSecurityError) Unwrap() error { return e.InputError }

func (p *Source) newRowSecurityError(e *pgconn.PgError) error {
	message := value.OneLine(e.Message)
	text := fmt.Sprintf("%s (%s). If that is not intended, %s", RowSecurityNotice, message, pgRowSecurityRemedy)
	return rowSecurityError{&dataplane.InputError{File: p.name(), Text: text}, message}
}

// describeFailure is like describeDenied, but also names row-level security if it applies to a statement that failed. The server's
// error does not say whether it arose in a policy, for example in one that needs a setting of the application.
func (p *Source) describeFailure(ctx context.Context, err error, columns ...string) error {
	_, hasFailed := errors.AsType[statementFailure](err)
	_, isNamed := errors.AsType[rowSecurityError](err)
	err = p.describeDenied(ctx, err, columns...)
	if !hasFailed || isNamed {
		return err
	}
	refusal, applies := errors.AsType[rowSecurityError](p.probeInNewSession(ctx))
	if !applies {
		return err
	}
	note := fmt.Sprintf(". A policy for row-level security may be the cause (%s). To bypass it, %s", refusal.message, pgRowSecurityRemedy)
	fault, ok := errors.AsType[*dataplane.InputError](err)
	if !ok {
		return fmt.Errorf("%w%s", err, note)
	}
	noted := *fault
	noted.Text += note
	return &noted
}

// probeInNewSession returns a rowSecurityError if a policy applies to the target. Unlike connect, it never evaluates a policy.
func (p *Source) probeInNewSession(ctx context.Context) error {
	s, err := p.open(ctx)
	if err != nil {
		return err
	}
	defer s.close(ctx)
	if err := s.begin(ctx, nil); err != nil {
		return err
	}
	if err := s.execute(ctx, pgNoRowSecurity); err != nil {
		return err
	}
	if s.target, err = s.findTarget(ctx); err != nil {
		return err
	}
	return s.readFirstRow(ctx)
}

// WarnOfHiddenRows implements source.RowHider. It connects to the server only if no plan has been made.
func (p *Source) WarnOfHiddenRows(ctx context.Context) (string, error) {
	if p.knowsRowSecurity {
		return p.rowSecurity, nil
	}
	s, err := p.connect(ctx)
	if err != nil {
		return "", p.describeFailure(ctx, err, p.spec.Key)
	}
	defer s.close(ctx)
	err = s.detectRowSecurity(ctx)
	return p.rowSecurity, err
}

// detectRowSecurity sets Source.rowSecurity. It reads one row with row_security off, which fails if a policy applies. Unlike
// row_security_active, this also covers the tables behind views and table functions.
func (s *pgSession) detectRowSecurity(ctx context.Context) error {
	if err := s.execute(ctx, "SAVEPOINT probe; "+pgNoRowSecurity); err != nil {
		return err
	}
	err := s.readFirstRow(ctx)
	s.p.rowSecurity = ""
	if refusal, applies := errors.AsType[rowSecurityError](err); applies {
		s.p.rowSecurity = refusal.Text
	} else if err != nil {
		return err
	}
	s.p.knowsRowSecurity = true
	return s.execute(ctx, "ROLLBACK TO probe; RELEASE probe")
}

// readFirstRow reads and discards one row of the target. MATERIALIZED keeps the server from choosing a plan that is fast only if a
// row is found early.
func (s *pgSession) readFirstRow(ctx context.Context) error {
	sql := "WITH probe AS MATERIALIZED (SELECT FROM " + s.target.from + ") SELECT FROM probe LIMIT 1"
	return s.forEachRow(ctx, sql, nil, discardRow)
}

// checkVisible returns an error if row-level security applies, and a target that had rows at the last plan now has none.
func (s *pgSession) checkVisible(before, now int64) error {
	if s.p.rowSecurity == "" || before == 0 || now > 0 {
		return nil
	}
	text := fmt.Sprintf("it had %d rows, but now no row is visible: %s", before, s.p.rowSecurity)
	return &dataplane.InputError{File: s.target.name, Text: text}
}

// hasRowSecurityChanged reports whether row-level security has begun or ceased to apply since a plan, which may be nil. A new plan is
// then needed even without new rows, because a run with the same plan reuses the earlier result and its warnings.
func (s *pgSession) hasRowSecurityChanged(since *pgPlan) bool {
	applies := s.p.rowSecurity != ""
	return since != nil && since.RowSecurity != applies && !s.mayLagBehind(since)
}
