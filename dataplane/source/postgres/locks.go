package postgres

import (
	"context"
	"fmt"
	"strings"
)

// TRUNCATE and table rewrites are not MVCC-safe: to an older snapshot, the table looks empty (PostgreSQL's manual, "Concurrency
// Control", "Caveats"). The locks must therefore precede the snapshot. Only the server knows the tables behind a query, so a
// preliminary transaction plans the query and lists the locks that this took.

// pgMaxBegins limits the transactions that beginLocked tries.
const pgMaxBegins = 6

// pgListLocks lists the user-defined relations that the transaction has locked, with views and parents first, as a query locks
// them. Its other columns say whether LOCK TABLE is allowed, and whether the relation's storage is newer than the snapshot.
const pgListLocks = `SELECT c.relnamespace::regnamespace || '.' || quote_ident(c.relname),
c.relkind IN ('r', 'p', 'v') AND has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(c.relnamespace, 'USAGE'),
c.relfilenode IS DISTINCT FROM coalesce(pg_relation_filenode(l.relation), 0)
FROM pg_locks l LEFT JOIN pg_class c ON c.oid = l.relation
WHERE l.pid = pg_backend_pid() AND l.locktype = 'relation' AND l.relation >= 16384
ORDER BY c.relkind <> 'v', c.relispartition, c.oid`

// beginLocked begins a transaction whose snapshot is valid for all tables of the target, and sets s.target. LOCK TABLE refuses
// materialized views and users with column-level grants. If such a table was rewritten after the snapshot, it begins again.
func (s *pgSession) beginLocked(ctx context.Context) (err error) {
	var tables []string
	for attempt := range pgMaxBegins {
		if err := s.begin(ctx, tables); err != nil {
			return err
		}
		if s.target, err = s.findTarget(ctx); err != nil {
			return err
		}
		var isStale bool
		tables, isStale, err = s.listTables(ctx)
		if err != nil || (attempt > 0 && !isStale) {
			return err
		}
		if err := s.execute(ctx, "ROLLBACK"); err != nil {
			return err
		}
	}
	return fmt.Errorf("%s: a table was truncated or rewritten each time that the read began", s.p.name())
}

// lock locks tables against TRUNCATE and DDL. It ignores a refusal, because listTables then takes the locks and checks the snapshot.
func (s *pgSession) lock(ctx context.Context, tables []string) error {
	if len(tables) == 0 {
		return nil
	}
	sql := "LOCK TABLE " + strings.Join(tables, ", ") + " IN ACCESS SHARE MODE"
	_, err := s.try(ctx, func() error { return s.execute(ctx, sql) })
	return err
}

// listTables locks the target's relations by planning a query, and returns those that LOCK TABLE accepts. isStale reports
// whether any relation was created or rewritten after the snapshot.
func (s *pgSession) listTables(ctx context.Context) (tables []string, isStale bool, err error) {
	if err := s.forEachRow(ctx, "SELECT FROM "+s.target.from+" LIMIT 0", nil, discardRow); err != nil {
		return nil, false, err
	}
	refusal, err := s.try(ctx, func() error {
		return s.forEachRow(ctx, pgListLocks, nil, func(row [][]byte) error {
			if string(row[1]) == "t" {
				tables = append(tables, string(row[0]))
			}
			isStale = isStale || string(row[2]) == "t"
			return nil
		})
	})
	if refusal != nil && s.p.spec.Table != "" { // an administrator may have revoked the access to pg_locks
		tables = []string{s.target.name}
	}
	return tables, isStale, err
}
