package search

import (
	"cmp"
	"fmt"
	"slices"
)

// Order is fields to sort by, the first one first.
type Order []sortKey

type sortKey struct {
	field      Field
	descending bool
}

// ParseOrder reads clauses such as "metrics.auc DESC".
func (s Schema) ParseOrder(clauses ...string) (o Order, err error) {
	for _, clause := range clauses {
		var key sortKey
		t, err := tokenize(clause)
		if err == nil {
			key.field, _, err = s.field(t.next())
		}
		if key.descending = t.skip("DESC"); !key.descending {
			t.skip("ASC")
		}
		if err == nil && len(t) > 0 {
			err = fmt.Errorf("want ASC or DESC, got %s", describe(t.next()))
		}
		if err != nil {
			return nil, fmt.Errorf("order_by %.200q: %w", clause, err)
		}
		o = append(o, key)
	}
	return o, nil
}

// Select returns the records that match a filter, in an order. Those without a field come last in both directions, and equal ones
// stay as they were. It looks each value up once.
func Select[R Record](all []R, f Filter, o Order) []R {
	type cell struct {
		Value
		known bool
	}
	var found []R
	var cells []cell // len(o) for each record
	var rows []int
	for _, r := range all {
		if !f.Matches(r) {
			continue
		}
		found, rows = append(found, r), append(rows, len(found))
		for _, key := range o {
			v, known := r.Lookup(key.field)
			cells = append(cells, cell{v, known})
		}
	}
	slices.SortFunc(rows, func(a, b int) int {
		for k, key := range o {
			x, y := &cells[a*len(o)+k], &cells[b*len(o)+k]
			order := cmp.Or(cmp.Compare(x.Number, y.Number), cmp.Compare(x.Text, y.Text))
			switch {
			case x.known && !y.known:
				return -1
			case y.known && !x.known:
				return 1
			case order != 0 && key.descending:
				return -order
			case order != 0:
				return order
			}
		}
		return a - b
	})
	sorted := make([]R, len(rows))
	for k, row := range rows {
		sorted[k] = found[row]
	}
	return sorted
}
