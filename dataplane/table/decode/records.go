package decode

import (
	"slices"

	"cohort/dataplane/table/schema"
)

// RecordMapping evaluates column expressions for the rows of a database table or the records of a topic, as for the rows of a
// file. It is safe for concurrent use.
type RecordMapping struct{ mapping *mapping }

// RecordRules says which values of a record are missing.
type RecordRules struct {
	schema.Rules
	Missing []string // see settings.Columns.Missing
}

// CellAdder is the callback of BindRecords.
type CellAdder func(field schema.Field, column string) error

// BindRecords resolves the column expressions in names for records with the given columns. It calls addCell with each column name
// in an expression. Each call that succeeds adds one cell to those that RecordMapping.Values expects.
func BindRecords(columns []string, names [schema.NumFields]string, r RecordRules, addCell CellAdder) (RecordMapping, error) {
	cells := 0
	f := &File{isRecord: true, Missing: r.Missing}
	if r.Before(schema.MarkerRules) {
		f.Rules = schema.StrictRules // no earlier version has changed the expressions of records
	}
	m, err := f.bind(columns, names, func(field schema.Field, name string) ([]int, error) {
		if err := addCell(field, name); err != nil {
			return nil, err
		}
		cells++
		return []int{cells - 1}, nil
	})
	return RecordMapping{m}, err
}

// Values sets v to the fields of the record with the given cells.
func (m RecordMapping) Values(cells []string, v *schema.Values) {
	*v = schema.Values{}
	fields := m.mapping.fields
	var b *Batch
	if slices.ContainsFunc(fields, isComputed) {
		b = &Batch{N: 1, columns: slices.Collect(slices.Chunk(cells, 1))}
	}
	for k := range fields {
		e := &fields[k]
		if e.cell >= 0 {
			v[e.field] = cells[e.cell]
		} else {
			e.compute(b, v[e.field:e.field+1])
		}
	}
}
