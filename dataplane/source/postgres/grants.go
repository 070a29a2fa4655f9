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
	s, err := p.open(ctx)
	if err != nil {
		return "", nil
	}
	defer s.close(ctx)
	if s.begin(ctx, nil) != nil {
		return "", nil
	}
	const sql = `SELECT format('%s.%I', c.relnamespace::regnamespace, c.relname), a.attname, quote_ident(a.attname),
has_column_privilege(c.oid, a.attnum, 'SELECT') FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid
WHERE c.oid = ` + pgTableOID + ` AND NOT a.attisdropped ORDER BY a.attnum < 0, a.attnum`
	var header []string
	denied := map[string]string{} // the quoted name of each column that the user may not read
	err = s.forEachRow(ctx, sql, []string{p.spec.Table, keepCase(p.spec.Table)}, func(row [][]byte) error {
		table = string(row[0])
		header = append(header, string(row[1]))
		if string(row[3]) != "t" {
			denied[string(row[1])] = string(row[2])
		}
		return nil
	})
	if err != nil {
		return "", nil
	}
	used := usedColumns(header, columns...)
	for _, name := range header {
		if denied[name] != "" && slices.Contains(used, name) {
			missing = append(missing, denied[name])
		}
	}
	return table, missing
}
