package kafka

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/decode"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// binding evaluates the column expressions for records that have the same fields.
type binding struct {
	mapping   decode.RecordMapping
	passes    []*recordPass
	cells     int
	hasColumn [schema.NumFields]bool // the records have at least one column of the field's expression
	isExact   bool                   // the binding reads the same values as the exact names
}

// recordPass reads at most one column for each field, so an expression such as "a + b" takes two passes.
type recordPass struct {
	names         [schema.NumFields]string
	cells         [schema.NumFields]int // the cell that receives each column
	reader        *valueReader
	isAlternative bool // the pass reads a single operand of "a || b", which is empty after a fault
}

// newBinding binds the expressions of a reader to the paths of a record's fields.
func newBinding(exact *valueReader, paths []string) (b *binding, err error) {
	b = &binding{isExact: true}
	b.mapping, err = decode.BindRecords(paths, exact.names, exact.rules, func(f schema.Field, name string) error {
		expression := exact.names[f]
		column, found := matchPath(name, paths)
		b.hasColumn[f] = b.hasColumn[f] || found
		b.isExact = b.isExact && column == expression
		isAlternative := name != expression && schema.HasAlternatives(expression)
		if found || !isAlternative {
			pass := b.passFor(f, isAlternative)
			pass.names[f] = column
			pass.cells[f] = b.cells
		}
		b.cells++
		return nil
	})
	for _, pass := range b.passes {
		pass.reader = exact.withNames(pass.names)
	}
	return b, err
}

// matchPath returns a column's name as a record spells it. If the record has no such column, it returns name and false.
func matchPath(name string, paths []string) (string, bool) {
	if settings.IsRecordPart(name) || slices.Contains(paths, name) {
		return name, true
	}
	k := detect.MatchColumn(name, paths)
	if k < 0 || schema.IsVirtual(name) || settings.IsRecordPart(paths[k]) {
		return name, false
	}
	return strings.Clone(paths[k]), true // the path shares its memory with the record
}

// passFor returns a pass that can read another column for a field.
func (b *binding) passFor(f schema.Field, isAlternative bool) *recordPass {
	for _, pass := range b.passes {
		if !isAlternative && !pass.isAlternative && pass.names[f] == "" {
			return pass
		}
	}
	pass := &recordPass{isAlternative: isAlternative}
	b.passes = append(b.passes, pass)
	return pass
}

// read replaces the values and the fault of a row.
func (b *binding) read(ctx context.Context, record *kgo.Record, row *kafkaRow) error {
	row.fault = nil
	clear(row.unreadable[:])
	cells := make([]string, b.cells)
	for _, pass := range b.passes {
		if err := pass.read(ctx, record, cells, row); err != nil {
			return err
		}
	}
	b.mapping.Values(cells, &row.values)
	for f, hasColumn := range b.hasColumn {
		if !hasColumn {
			row.values[f] = "" // otherwise the separator alone would pass for an ID or an item
		}
	}
	return nil
}

// read stores the columns of the pass in cells, and adds its fault to row.
func (p *recordPass) read(ctx context.Context, record *kgo.Record, cells []string, row *kafkaRow) error {
	var part kafkaRow
	if err := p.reader.read(ctx, record, &part); err != nil {
		return err
	}
	if p.isAlternative && part.fault != nil {
		return nil
	}
	row.fault = cmp.Or(row.fault, part.fault)
	for f, name := range &p.names {
		if name != "" {
			cells[p.cells[f]] = part.values[f]
			row.unreadable[f] = row.unreadable[f] || part.unreadable[f]
		}
	}
	return nil
}
