package search

import (
	"cmp"
	"fmt"
	"math"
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
	for _, clause := range slices.Concat(clauses, s.Ties) {
		var key sortKey
		t, err := splitTokens(clause)
		if err == nil {
			key.field, _, err = s.field(t.next())
		}
		if key.descending = t.skip("DESC"); !key.descending {
			t.skip("ASC")
		}
		if err == nil && len(t) > 0 {
			err = fmt.Errorf("want ASC or DESC, got %s", describeToken(t.next()))
		}
		if err != nil {
			return nil, fmt.Errorf("order_by %.200q: %w", clause, err)
		}
		o = append(o, key)
	}
	return o, nil
}

// cell is a record's value of a sort key.
type cell struct {
	text   string
	number float64
	rank   int // 0: it has a value; 1: that is NaN; 2: it has none
}

// candidate is a record that matches.
type candidate struct {
	index int // among all records
	cells []cell
}

// Select returns the first so many of the records that match a filter, in an order. NaN and then those without a field come last in
// both directions, and equal ones stay as they were. It sorts only what may be among the first.
func Select[R Record](all []R, f Filter, o Order, most int) []R {
	var best []candidate
	var worst *candidate // of the first so many, once they were found
	keepBest := func() {
		slices.SortFunc(best, o.compare)
		if len(best) > most {
			best = best[:most]
			worst = new(best[most-1])
		}
	}
	next := candidate{cells: make([]cell, len(o))}
	for k, r := range all {
		if !f.Matches(r) {
			continue
		}
		next.index = k
		if o.lookUp(r, next.cells); worst != nil && o.compare(next, *worst) > 0 {
			continue
		}
		if best = append(best, candidate{k, slices.Clone(next.cells)}); len(best) >= 2*most {
			keepBest()
		}
	}
	keepBest()
	found := make([]R, len(best))
	for k, c := range best {
		found[k] = all[c.index]
	}
	return found
}

// lookUp fills a cell for each key.
func (o Order) lookUp(r Record, cells []cell) {
	for k, key := range o {
		switch v, known := r.Lookup(key.field); {
		case !known:
			cells[k] = cell{rank: 2}
		case math.IsNaN(v.Number):
			cells[k] = cell{rank: 1}
		default:
			cells[k] = cell{text: v.Text, number: v.Number}
		}
	}
}

func (o Order) compare(a, b candidate) int {
	for k, key := range o {
		x, y := &a.cells[k], &b.cells[k]
		switch order := cmp.Or(cmp.Compare(x.number, y.number), cmp.Compare(x.text, y.text)); {
		case x.rank != y.rank:
			return x.rank - y.rank
		case order != 0 && key.descending:
			return -order
		case order != 0:
			return order
		}
	}
	return a.index - b.index
}
