package dataplane

import (
	"fmt"
	"slices"
)

// Kind is the type of a column's values. Floats are stored without any loss; NaN means "not
// applicable".
type Kind string

// The kinds of columns.
const (
	KindText  Kind = "string"
	KindInt   Kind = "int64"
	KindFloat Kind = "float64"
)

// Column is a column of a table. Only the slice for its kind is used; it has one value per row.
type Column struct {
	Name   string
	Kind   Kind
	Texts  []string
	Ints   []int64
	Floats []float64
}

// Len returns the number of values.
func (c *Column) Len() int { return len(c.Texts) + len(c.Ints) + len(c.Floats) }

// Value returns the value of row k: a string, an int64 or a float64.
func (c *Column) Value(k int) any {
	switch c.Kind {
	case KindText:
		return c.Texts[k]
	case KindInt:
		return c.Ints[k]
	case KindFloat:
	}
	return c.Floats[k]
}

// Same reports whether row k of c and row j of d have the same value. The columns must be of the
// same kind. NaN equals NaN.
func (c *Column) Same(k int, d *Column, j int) bool {
	switch c.Kind {
	case KindText:
		return c.Texts[k] == d.Texts[j]
	case KindInt:
		return c.Ints[k] == d.Ints[j]
	case KindFloat:
	}
	x, y := c.Floats[k], d.Floats[j]
	return x == y || (x != x && y != y)
}

// Table is a small table in memory. All columns have the same length.
type Table struct{ Columns []Column }

// Rows returns the number of rows.
func (t *Table) Rows() int {
	if len(t.Columns) == 0 {
		return 0
	}
	return t.Columns[0].Len()
}

// Column returns the column with the given name, or nil if there is none.
func (t *Table) Column(name string) *Column {
	k := slices.IndexFunc(t.Columns, func(c Column) bool { return c.Name == name })
	if k < 0 {
		return nil
	}
	return &t.Columns[k]
}

// Empty returns a table with the same columns and no rows.
func (t *Table) Empty() *Table {
	e := &Table{}
	for _, c := range t.Columns {
		e.Columns = append(e.Columns, Column{Name: c.Name, Kind: c.Kind})
	}
	return e
}

// SameColumns reports whether two tables have the same columns in the same order.
func (t *Table) SameColumns(o *Table) bool {
	return slices.EqualFunc(t.Columns, o.Columns, func(a, b Column) bool { return a.Name == b.Name && a.Kind == b.Kind })
}

// Append appends rows [from, to) of o, which must have the same columns.
func (t *Table) Append(o *Table, from, to int) {
	for k := range t.Columns {
		c := &t.Columns[k]
		d := &o.Columns[k]
		switch c.Kind {
		case KindText:
			c.Texts = append(c.Texts, d.Texts[from:to]...)
		case KindInt:
			c.Ints = append(c.Ints, d.Ints[from:to]...)
		case KindFloat:
			c.Floats = append(c.Floats, d.Floats[from:to]...)
		}
	}
}

// Check returns an error if a column has an unknown kind or the wrong number of values.
func (t *Table) Check() error {
	for _, c := range t.Columns {
		of := map[Kind]int{KindText: len(c.Texts), KindInt: len(c.Ints), KindFloat: len(c.Floats)}
		if n, ok := of[c.Kind]; !ok || n != t.Rows() || n != c.Len() {
			return fmt.Errorf("column %s of kind %q has %d values for %d rows", c.Name, c.Kind, c.Len(), t.Rows())
		}
	}
	return nil
}
