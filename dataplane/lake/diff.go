package lake

import (
	"context"
	"fmt"
	"math"
	"strings"

	"cohort/dataplane"
)

// TableDiff says how a table differs between two feature sets.
type TableDiff struct {
	Name    string       `json:"name"`
	Added   int64        `json:"added"` // Added, Removed, Changed and Same count rows
	Removed int64        `json:"removed"`
	Changed int64        `json:"changed"`
	Same    int64        `json:"same"`
	Columns []ColumnDiff `json:"columns"` // only columns that differ
}

// ColumnDiff says how a column differs.
type ColumnDiff struct {
	Name    string `json:"name"`
	Only    string `json:"only,omitempty"` // empty if both sets have this column, with the same type; "a" if only the first does; "b" if only the second does
	Changed int64  `json:"changed"`        // number of rows in both sets whose values differ
	// MeanDifference is the mean of the second set's value minus the first set's value, over the changed rows in which
	// both are finite numbers. It is nil if there are no such rows.
	MeanDifference *float64 `json:"mean_difference,omitempty"`
}

// Diff compares feature sets table by table. Rows are matched by their keys. Parts that are the
// same blob in both sets are not read.
func Diff(ctx context.Context, b Blobs, from, to *FeatureSet) ([]TableDiff, error) {
	var all []TableDiff
	for k := range from.Tables {
		x := &from.Tables[k]
		y := to.Table(x.Name)
		if y == nil {
			all = append(all, TableDiff{Name: x.Name, Removed: x.Rows, Columns: []ColumnDiff{}})
			continue
		}
		d, err := diffTable(ctx, b, x, y)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	for _, y := range to.Tables {
		if from.Table(y.Name) == nil {
			all = append(all, TableDiff{Name: y.Name, Added: y.Rows, Columns: []ColumnDiff{}})
		}
	}
	return all, nil
}

// tableComparer collects the differences of two tables.
type tableComparer struct {
	d     TableDiff
	keys  int // number of key columns, which come first
	pairs []columnPair
}

// columnPair is a column that both tables have.
type columnPair struct {
	x, y    int     // the column's index in each table
	changed int64   // rows whose values differ
	sum     float64 // sum of the finite differences y − x
	numbers int64   // number of differences in sum
}

// diffTable compares two tables, part by part. They must have the same keys.
func diffTable(ctx context.Context, b Blobs, x, y *FeatureTable) (TableDiff, error) {
	if fmt.Sprint(x.Keys) != fmt.Sprint(y.Keys) || len(x.Parts) != len(y.Parts) {
		return TableDiff{}, fmt.Errorf("table %s has different keys in the two sets: %v and %v", x.Name, x.Keys, y.Keys)
	}
	f := &tableComparer{d: TableDiff{Name: x.Name, Columns: []ColumnDiff{}}, keys: len(x.Keys)}
	f.match(x, y)
	for k := range x.Parts {
		if x.Parts[k].Hash == y.Parts[k].Hash {
			f.d.Same += x.Parts[k].Rows
			continue
		}
		s, err := x.Read(ctx, b, k)
		if err != nil {
			return f.d, err
		}
		t, err := y.Read(ctx, b, k)
		if err != nil {
			return f.d, err
		}
		f.comparePart(s, t)
	}
	return f.result(x), nil
}

// match pairs the non-key columns of the tables, and records the columns that only one table has.
func (f *tableComparer) match(x, y *FeatureTable) {
	find := func(t *FeatureTable, c TableColumn) int {
		for k, o := range t.Columns {
			if o == c {
				return k
			}
		}
		return -1
	}
	for k, c := range x.Columns[f.keys:] {
		if at := find(y, c); at >= 0 {
			f.pairs = append(f.pairs, columnPair{x: f.keys + k, y: at})
		} else {
			f.d.Columns = append(f.d.Columns, ColumnDiff{Name: c.Name, Only: "a"})
		}
	}
	for _, c := range y.Columns[f.keys:] {
		if find(x, c) < 0 {
			f.d.Columns = append(f.d.Columns, ColumnDiff{Name: c.Name, Only: "b"})
		}
	}
}

// comparePart compares two parts by merging their rows, which are sorted by key.
func (f *tableComparer) comparePart(s, t *dataplane.Table) {
	k := 0
	j := 0
	for k < s.Rows() || j < t.Rows() {
		c := f.compareKeys(s, k, t, j)
		switch {
		case c < 0:
			f.d.Removed++
			k++
		case c > 0:
			f.d.Added++
			j++
		default:
			f.compareRow(s, k, t, j)
			k++
			j++
		}
	}
}

// compareKeys compares the key of row k of s with the key of row j of t. An index past the last row sorts after every
// key.
func (f *tableComparer) compareKeys(s *dataplane.Table, k int, t *dataplane.Table, j int) int {
	switch {
	case k == s.Rows():
		return 1
	case j == t.Rows():
		return -1
	}
	for c := range f.keys {
		if d := strings.Compare(s.Columns[c].Texts[k], t.Columns[c].Texts[j]); d != 0 {
			return d
		}
	}
	return 0
}

// compareRow compares the values of two rows that have the same key.
func (f *tableComparer) compareRow(s *dataplane.Table, k int, t *dataplane.Table, j int) {
	changed := false
	for n := range f.pairs {
		p := &f.pairs[n]
		x, y := &s.Columns[p.x], &t.Columns[p.y]
		if x.Same(k, y, j) {
			continue
		}
		changed = true
		p.changed++
		if d := valueDifference(x, k, y, j); d-d == 0 { // the difference is a finite number
			p.sum += d
			p.numbers++
		}
	}
	if changed {
		f.d.Changed++
	} else {
		f.d.Same++
	}
}

// valueDifference returns y − x for two numbers, and NaN for texts.
func valueDifference(x *dataplane.Column, k int, y *dataplane.Column, j int) float64 {
	switch x.Kind {
	case dataplane.KindInt:
		return float64(y.Ints[j] - x.Ints[k])
	case dataplane.KindFloat:
		return y.Floats[j] - x.Floats[k]
	case dataplane.KindText:
	}
	return math.NaN()
}

// result returns the accumulated TableDiff. x is the first of the two tables.
func (f *tableComparer) result(x *FeatureTable) TableDiff {
	for _, p := range f.pairs {
		if p.changed == 0 {
			continue
		}
		c := ColumnDiff{Name: x.Columns[p.x].Name, Changed: p.changed}
		if p.numbers > 0 {
			mean := p.sum / float64(p.numbers)
			c.MeanDifference = &mean
		}
		f.d.Columns = append(f.d.Columns, c)
	}
	return f.d
}
