package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane"
)

const pgXmin = "xmin" // system column that holds the ID of the transaction that wrote the row

// deniedError means that the user lacks a privilege that a statement needs.
type deniedError struct{ *dataplane.InputError }

func (e deniedError) Unwrap() error { return e.InputError }

// describeDenied extends a deniedError with the columns that the user may not read, and the GRANT statement that fixes
// it. Other errors are returned unchanged.
func (p *Source) describeDenied(ctx context.Context, err error, columns ...string) error {
	var denied deniedError
	if !errors.As(err, &denied) {
		return err
	}
	table, missing := p.deniedColumns(ctx, columns)
	names := strings.Join(missing, ", ")
	grant := ""
	switch {
	case len(missing) == 0:
		names = "it"
		grant = "USAGE on its schema, and SELECT on every table that it reads"
	case len(missing) == len(columns):
		names = "it"
		grant = "SELECT ON " + table
	default:
		grant = fmt.Sprintf("SELECT (%s) ON %s", names, table)
	}
	text := fmt.Sprintf("the user may not read %s (SQLSTATE 42501); grant access to the user in the URL: GRANT %s", names, grant)
	if slices.Contains(columns, pgXmin) {
		text += ". cohort finds new rows with the system column xmin, so a column-level grant must name xmin"
	}
	return &dataplane.InputError{File: denied.File, Text: text}
}

// deniedColumns returns the table's name and the subset of columns that the user may not read. It returns zero values
// if the source is a query, or if the lookup fails.
func (p *Source) deniedColumns(ctx context.Context, columns []string) (table string, missing []string) {
	if p.spec.Table == "" {
		return "", nil
	}
	s, err := p.connect(ctx)
	if err != nil {
		return "", nil
	}
	defer s.close(ctx)
	const sql = `SELECT format('%I.%I', c.relnamespace::regnamespace, c.relname), quote_ident(a.attname)
FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
WHERE c.oid = to_regclass($1) AND a.attname = ANY ($2::text[]) AND NOT has_column_privilege(c.oid, a.attnum, 'SELECT')
ORDER BY a.attnum < 0, a.attnum`
	err = s.forEachRow(ctx, sql, []string{p.spec.Table, pgArray(columns)}, func(row [][]byte) error {
		table = string(row[0])
		missing = append(missing, string(row[1]))
		return nil
	})
	if err != nil {
		return "", nil
	}
	return table, missing
}
