package postgres

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// pgColumns holds the selected columns: the key first, then a column for each cell of the mapping.
type pgColumns struct {
	names   []string   // the SQL expression of each column
	formats []int16    // pgText or pgBinary
	read    []pgAppend // converts each cell to text
	mapping decode.RecordMapping

	ends  []int // scratch space of the method values
	cells []string
}

// selectColumns finds the columns that a Mapper needs.
func (t *pgTarget) selectColumns(m *table.Mapper, key string) (c *pgColumns, err error) {
	names := m.Names()
	header := t.columnNames()
	if slices.Contains(usedColumns(header, names[schema.FieldStudent]), key) {
		const text = "the key cannot be the student column, because keys appear unmasked in plans and messages"
		return nil, &dataplane.InputError{File: "source.postgres.key", Text: text}
	}
	if m.Rules.Before(schema.SourceRules) {
		header = names[:] // each expression is the exact name of a column
	}
	c = &pgColumns{names: []string{t.key}, formats: []int16{pgText}}
	c.mapping, err = decode.BindRecords(header, names, m.RecordRules(), func(f schema.Field, name string) error {
		name = matchColumn(header, name)
		k, err := t.column(schema.FieldKeys()[f], name)
		if err != nil {
			return err
		}
		format, read := pgFieldReader(f, t.columns[k].DataTypeOID, m.Rules)
		c.read = append(c.read, read)
		c.names = append(c.names, "q."+pgQuote(name))
		c.formats = append(c.formats, format)
		return nil
	})
	c.ends = make([]int, len(c.read))
	c.cells = make([]string, len(c.read))
	return c, err
}

func (t *pgTarget) columnNames() []string {
	names := make([]string, len(t.columns))
	for k, c := range t.columns {
		names[k] = c.Name
	}
	return names
}

// matchColumn returns a column's name as the header spells it, or name if there is no such column.
func matchColumn(header []string, name string) string {
	k := detect.MatchColumn(name, header)
	if k < 0 || slices.Contains(header, name) || schema.IsVirtual(name) {
		return name
	}
	return header[k]
}

// usedColumns returns the names of the columns that the expressions refer to, as the header spells them.
func usedColumns(header []string, expressions ...string) (used []string) {
	for _, expression := range expressions {
		names := [schema.NumFields]string{expression}
		_, _ = decode.BindRecords(header, names, decode.RecordRules{}, func(_ schema.Field, name string) error { // cannot fail
			used = append(used, matchColumn(header, name))
			return nil
		})
	}
	return used
}

// values converts a row to text and stores the result in v. The cells share one allocation. buf is scratch space, and
// is returned for reuse with the next row.
func (c *pgColumns) values(row [][]byte, buf []byte, v *schema.Values) ([]byte, error) {
	for k, read := range c.read {
		if raw := row[k+1]; raw != nil {
			var err error
			if buf, err = read(buf, raw); err != nil {
				return buf, err
			}
		}
		c.ends[k] = len(buf)
	}
	text := string(buf)
	start := 0
	for k, end := range c.ends {
		c.cells[k] = text[start:end]
		start = end
	}
	c.mapping.Values(c.cells, v)
	return buf, nil
}
