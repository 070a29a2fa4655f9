package postgres

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// pgTarget is the table or query that is read. In SQL it has the alias q.
type pgTarget struct {
	name    string // name of the table or query, for error messages
	id      pgIdentity
	from    string // SQL that follows FROM
	columns []pgconn.FieldDescription
	key     string // SQL of the key column
	keyOID  uint32
	derived bool // true for a query or a view, whose xmin does not reflect changes in joined tables
}

// pgIdentity identifies a target, so that a plan cannot be continued against a different target.
type pgIdentity struct {
	Source  string `json:"source"` // the table's name, or the hash of the query
	OID     uint32 `json:"oid,omitempty"`
	File    uint32 `json:"file,omitempty"` // the table's filenode, which changes when it is truncated or rewritten
	Key     string `json:"key"`
	KeyType string `json:"key_type"`
}

// findTarget finds the table or query, its columns and its key.
func (s *pgSession) findTarget(ctx context.Context) (*pgTarget, error) {
	t := &pgTarget{name: s.p.name(), key: "q." + pgQuote(s.p.spec.Key)}
	kind := "query"
	if s.p.spec.Table != "" {
		var err error
		if kind, err = s.findTable(ctx, t); err != nil {
			return nil, err
		}
	} else {
		query := strings.TrimRight(s.p.spec.Query, "; \t\r\n")
		sum := sha256.Sum256([]byte(query))
		t.id.Source = "query sha256:" + hex.EncodeToString(sum[:])
		t.from = "(\n" + query + "\n) AS q" // the query gets its own line, because it may end in an SQL comment
	}
	var err error
	if t.columns, err = s.describeColumns(ctx, "SELECT q.* FROM "+t.from); err != nil {
		return nil, err
	}
	t.derived = !slices.Contains([]string{"r", "p", "m"}, kind) // relkinds r, p and m (tables and materialized views) have their own xmin
	if t.derived && !s.p.ReadsAll() {
		if err := t.requireXmin(s.p.spec.Key); err != nil {
			return nil, err
		}
	}
	return t, s.findKey(ctx, t)
}

// pgTableOID is the SQL for the OID of the table named $1. If SQL's rules find no table, it tries $2, the result of keepCase.
const pgTableOID = "coalesce(to_regclass($1), to_regclass($2))"

// keepCase quotes the parts of a table name that has no quotes. YAML removes the quotes from `table: "Attempt"`.
func keepCase(table string) string {
	if strings.Contains(table, `"`) {
		return table
	}
	return `"` + strings.ReplaceAll(table, ".", `"."`) + `"`
}

// findTable finds the table by its name, and returns its kind (pg_class.relkind).
func (s *pgSession) findTable(ctx context.Context, t *pgTarget) (kind string, err error) {
	const find = `SELECT c.oid, pg_relation_filenode(c.oid), format('%I.%I', n.nspname, c.relname), c.relkind
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = ` + pgTableOID + `
UNION ALL SELECT 0, 0, '', '' ORDER BY 1 DESC LIMIT 1`
	row, err := s.queryRow(ctx, find, s.p.spec.Table, keepCase(s.p.spec.Table))
	if err != nil {
		return "", err
	}
	if row[2] == "" {
		return "", s.noTableError(ctx)
	}
	oid, _ := strconv.ParseUint(row[0], 10, 32)  // the server returns a number
	file, _ := strconv.ParseUint(row[1], 10, 32) // the value is empty for a partitioned table, which gives 0
	t.id.Source = row[2]
	t.id.OID = uint32(oid)
	t.id.File = uint32(file)
	t.name = row[2]
	t.from = row[2] + " AS q"
	kind = row[3]
	switch {
	case slices.Contains([]string{"r", "p", "m", "v"}, kind), kind == "f" && s.p.ReadsAll():
		return kind, nil
	case kind == "f":
		return "", &dataplane.InputError{File: t.name, Text: "it is a foreign table, so new rows cannot be distinguished from old rows: " + pgFullHint}
	}
	return "", &dataplane.InputError{File: t.name, Text: "it is not a table on this server"}
}

// noTableError returns the error for a table that does not exist, and suggests a similar name.
func (s *pgSession) noTableError(ctx context.Context) error {
	const list = `SELECT quote_ident(c.relname), format('%I.%I', n.nspname, c.relname)
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p', 'm', 'v', 'f') AND n.nspname NOT LIKE 'pg\_%' AND n.nspname <> 'information_schema'
ORDER BY 2 LIMIT 10000`
	var names []string
	err := s.forEachRow(ctx, list, nil, func(row [][]byte) error {
		names = append(names, string(row[0]), string(row[1]))
		return nil
	})
	if err != nil {
		return err
	}
	text := "there is no such table"
	if near := schema.NearestName(s.p.spec.Table, names); near != "" {
		text += "; did you mean " + near + "?"
	}
	return &dataplane.InputError{File: s.p.spec.Table, Text: text}
}

// requireXmin returns an error if a query or a view lacks the xmin column, which is needed to find new rows.
func (t *pgTarget) requireXmin(key string) error {
	for _, c := range t.columns {
		if c.Name == pgXmin && c.DataTypeOID == pgOIDXid {
			return nil
		}
	}
	return &dataplane.InputError{File: t.name, Text: fmt.Sprintf("the query must return the columns xmin (of the events table) and %q; or %s", key, pgFullHint)}
}

// findKey looks up the key column, and records its name and type in t.
func (s *pgSession) findKey(ctx context.Context, t *pgTarget) error {
	at, err := t.column("source.postgres.key", s.p.spec.Key)
	if err != nil {
		return err
	}
	t.keyOID = t.columns[at].DataTypeOID
	row, err := s.queryRow(ctx, "SELECT format_type($1::oid, -1)", strconv.FormatUint(uint64(t.keyOID), 10))
	if err != nil {
		return err
	}
	t.id.Key = s.p.spec.Key
	t.id.KeyType = row[0]
	return nil
}

// column returns the index of a column. field is the job file key that names it, for error messages.
func (t *pgTarget) column(field, name string) (int, error) {
	names := t.columnNames()
	if k := slices.Index(names, name); k >= 0 {
		return k, nil
	}
	text := phrase.NoColumn.Format(field) + detect.SuggestColumn(field, name, names)
	return 0, &dataplane.InputError{File: t.name, Column: name, Text: schema.EndSentence(text) + schema.OptionalHint(field) + " The columns are " + clipList(names)}
}

// clipList joins names for a message, at most 40 of them.
func clipList(names []string) string {
	const maxNames = 40
	if len(names) > maxNames {
		names = append(slices.Clone(names[:maxNames]), "…")
	}
	return strings.Join(names, ", ")
}

// pgQuote quotes a name as an SQL identifier.
func pgQuote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// checkIdentity returns an error if a plan belongs to a different target.
func (t *pgTarget) checkIdentity(id pgIdentity) error {
	text := ""
	advice := extractAgain
	switch {
	case t.id.Source != id.Source && t.id.OID == 0:
		text = "the query has changed since the last plan"
	case t.id.Source != id.Source:
		text = fmt.Sprintf("the last plan was for %s", id.Source)
	case t.id.Key != id.Key || t.id.KeyType != id.KeyType:
		text = fmt.Sprintf("the key was %s (%s) in the last plan, and is %s (%s)", id.Key, id.KeyType, t.id.Key, t.id.KeyType)
	case t.id.OID != id.OID:
		text = "the table was dropped and recreated since the last plan"
		advice += `; if it is rebuilt regularly, set "mode: full" in source.postgres, which keeps only its current rows`
	default:
		return nil
	}
	return &dataplane.InputError{File: t.name, Text: text + ": " + advice}
}

// extractAgain is the advice in errors after which incremental extraction cannot continue.
const extractAgain = "extract it in full again"

var errPgPlan = errors.New("the plan is corrupt")
