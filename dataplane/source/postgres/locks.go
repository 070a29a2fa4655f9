package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// TRUNCATE and table rewrites are not MVCC-safe: to an older snapshot, the table looks empty (PostgreSQL's manual, "Concurrency
// Control", "Caveats"). The locks must therefore precede the snapshot. Planning a query takes exactly the locks that it needs, but
// takes the snapshot first. A preliminary transaction therefore plans the query and lists its locks, and the next transaction
// repeats them with LOCK TABLE.
//
// LOCK TABLE cannot repeat every lock. It refuses materialized views and tables on which the user has no table-level grant, and for
// a view it also locks the partitions that the query prunes. Planning locks the remaining relations. The transaction begins again if
// another session had locked, rewritten or replaced any of them, so its snapshot is as good as one that follows the locks.

// pgMaxBegins limits the transactions that beginLocked tries.
const pgMaxBegins = 6

// pgListLocks lists the user-defined relations that the transaction has locked, with views and parents first, as a query locks
// them. Its columns are the fields of pgRelation.
const pgListLocks = `WITH locked AS (SELECT DISTINCT relation FROM pg_locks
WHERE pid = pg_backend_pid() AND locktype = 'relation' AND relation >= 16384)
SELECT l.relation, c.relnamespace::regnamespace || '.' || quote_ident(c.relname), c.relkind = 'v',
c.relkind IN ('r', 'p', 'v') AND has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(c.relnamespace, 'USAGE'),
c.relkind IN ('r', 'p') AND c.oid IN (SELECT inhparent FROM pg_inherits WHERE inhrelid NOT IN (TABLE locked)),
c.relfilenode IS DISTINCT FROM coalesce(pg_relation_filenode(l.relation), 0)
FROM locked l LEFT JOIN pg_class c ON c.oid = l.relation
ORDER BY c.relkind <> 'v', c.relispartition, l.relation`

// pgIsContended reports whether the transaction would have to wait for a lock on any of the relations $1.
const pgIsContended = `SELECT EXISTS (SELECT FROM pg_locks
WHERE relation = ANY ($1::oid[]) AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
GROUP BY relation HAVING bool_or(mode = 'AccessExclusiveLock') AND bool_and(pid IS DISTINCT FROM pg_backend_pid()))`

// pgIsAnyRewritten reports whether the storage of any table in the database is newer than the snapshot.
const pgIsAnyRewritten = `SELECT EXISTS (SELECT FROM pg_class
WHERE relkind IN ('r', 'm') AND relpersistence <> 't' AND relfilenode NOT IN (0, pg_relation_filenode(oid)))`

// pgRelation is a relation that a transaction has locked.
type pgRelation struct {
	oid, name     string
	isView        bool
	isLockable    bool // LOCK TABLE accepts the relation from this user
	skipsChildren bool // some of its partitions or child tables are not locked
	isRewritten   bool // its storage is newer than the snapshot
}

// pgLocks describes the locks of a transaction.
type pgLocks struct {
	oids        []string // all locked relations; empty if the user may not list them
	tables      []string // the arguments of LOCK TABLE that repeat as many of the locks as possible, and take no others
	isRewritten bool     // a relation was created or rewritten after the snapshot
}

// summarizeLocks returns the pgLocks for the relations that a transaction has locked. Without ONLY, LOCK TABLE includes the
// descendants of a table, and needs no grant on them. It includes the descendants of a view's tables even with ONLY.
func summarizeLocks(relations []pgRelation) (locks pgLocks) {
	isPruned := slices.ContainsFunc(relations, func(r pgRelation) bool { return r.skipsChildren })
	for _, r := range relations {
		locks.oids = append(locks.oids, r.oid)
		locks.isRewritten = locks.isRewritten || r.isRewritten
		switch {
		case r.isLockable && !isPruned:
			locks.tables = append(locks.tables, r.name)
		case r.isLockable && !r.isView:
			locks.tables = append(locks.tables, "ONLY "+r.name)
		}
	}
	return locks
}

// beginLocked begins a transaction whose snapshot is valid for all tables of the target, and sets s.target.
func (s *pgSession) beginLocked(ctx context.Context) error {
	var previous pgLocks
	for attempt := range pgMaxBegins {
		if err := s.begin(ctx, previous.tables); err != nil {
			return err
		}
		mustWait, err := s.isContended(ctx, previous.oids)
		if err != nil {
			return err
		}
		locks, err := s.lockTarget(ctx)
		if err != nil {
			return err
		}
		isStale := mustWait || locks.isRewritten || !slices.Equal(locks.oids, previous.oids)
		if attempt > 0 && !isStale {
			return nil
		}
		if err := s.execute(ctx, "ROLLBACK"); err != nil {
			return err
		}
		previous = locks
	}
	return fmt.Errorf("%s: a table was locked, truncated or rewritten each time that the read began", s.p.name())
}

// lock locks tables against TRUNCATE and DDL. It ignores a refusal, because beginLocked then takes the locks and checks the snapshot.
func (s *pgSession) lock(ctx context.Context, tables []string) error {
	if len(tables) == 0 {
		return nil
	}
	sql := "LOCK TABLE " + strings.Join(tables, ", ") + " IN ACCESS SHARE MODE"
	_, err := s.try(ctx, func() error { return s.execute(ctx, sql) })
	return err
}

// isContended reports whether another session holds or awaits an exclusive lock on a relation that s has yet to lock.
func (s *pgSession) isContended(ctx context.Context, oids []string) (bool, error) {
	if len(oids) == 0 {
		return false, nil
	}
	row, err := s.queryRow(ctx, pgIsContended, pgArray(oids))
	return err == nil && row[0] == "t", err
}

// lockTarget sets s.target, locks the target's relations by planning a query, and returns the transaction's locks.
func (s *pgSession) lockTarget(ctx context.Context) (locks pgLocks, err error) {
	if s.target, err = s.findTarget(ctx); err != nil {
		return locks, err
	}
	if err := s.planTarget(ctx); err != nil {
		return locks, err
	}
	locks, isListed, err := s.listLocks(ctx)
	if err != nil || isListed {
		return locks, err
	}
	if s.p.spec.Table != "" {
		locks.tables = []string{s.target.name}
	}
	row, err := s.queryRow(ctx, pgIsAnyRewritten)
	locks.isRewritten = err == nil && row[0] == "t"
	return locks, err
}

// planTarget makes the server plan a query of the target. The query selects all columns if the user may read them, because the
// planner omits the joins and subqueries of unused columns.
func (s *pgSession) planTarget(ctx context.Context) error {
	plan := func(columns string) error {
		return s.forEachRow(ctx, "SELECT "+columns+"FROM "+s.target.from+" LIMIT 0", nil, discardRow)
	}
	if s.target.derived {
		refusal, err := s.try(ctx, func() error { return plan("q.* ") })
		if refusal == nil || err != nil {
			return err
		}
	}
	return plan("")
}

// listLocks returns the transaction's locks. isListed is false if an administrator has revoked the access to pg_locks.
func (s *pgSession) listLocks(ctx context.Context) (locks pgLocks, isListed bool, err error) {
	var relations []pgRelation
	refusal, err := s.try(ctx, func() error {
		return s.forEachRow(ctx, pgListLocks, nil, func(row [][]byte) error {
			isTrue := func(column int) bool { return string(row[column]) == "t" }
			relations = append(relations, pgRelation{
				oid: string(row[0]), name: string(row[1]),
				isView: isTrue(2), isLockable: isTrue(3), skipsChildren: isTrue(4), isRewritten: isTrue(5),
			})
			return nil
		})
	})
	return summarizeLocks(relations), refusal == nil, err
}

// queryTotals is like queryRow, for a statement that scans the whole target. A function locks its tables only when it runs, so
// queryTotals returns a retryable error if such a table was rewritten after the snapshot.
func (s *pgSession) queryTotals(ctx context.Context, sql string) ([]string, error) {
	row, err := s.queryRow(ctx, sql)
	if err != nil || !s.target.derived {
		return row, err
	}
	locks, _, err := s.listLocks(ctx)
	if err == nil && locks.isRewritten {
		err = fmt.Errorf("%s: a table was truncated or rewritten after the read began", s.p.name())
	}
	return row, err
}
