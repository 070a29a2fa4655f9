package search

import (
	"cmp"
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"
)

// Order is a list of sort keys, most significant first.
type Order []sortKey

type sortKey struct {
	field      Field
	descending bool
}

// ParseOrder parses clauses such as "metrics.auc DESC", and appends the schema's tie-breakers.
func (s Schema) ParseOrder(clauses ...string) (o Order, err error) {
	for _, clause := range slices.Concat(clauses, s.Ties) {
		var key sortKey
		t, err := splitTokens(clause)
		if err == nil {
			key.field, _, err = s.field(t.next())
		}
		key.descending = t.skip("DESC")
		if !key.descending {
			t.skip("ASC")
		}
		if err == nil && len(t) > 0 {
			err = fmt.Errorf("expected ASC or DESC, got %s", describeToken(t.next()))
		}
		if err != nil {
			return nil, fmt.Errorf("order_by %.200q: %w", clause, err)
		}
		o = append(o, key)
	}
	return o, nil
}

// cell is a record's value for one sort key.
type cell struct {
	text   string
	number float64
	rank   int // 0 for a regular value, 1 for NaN, 2 for a missing value
}

// candidate is a record that matches the filter.
type candidate struct {
	index int // position among all records
	cells []cell
}

// recordsPerGoroutine sets Select's parallelism: it starts one more goroutine for every this many records.
const recordsPerGoroutine = 4096

// Select returns up to limit records that match f, sorted by o. NaN values and then missing values sort last in either
// direction. The sort is stable. Lookup may be called concurrently on different records.
func Select[R Record](all []R, f Filter, o Order, limit int) []R {
	shares := make([][]candidate, min(runtime.GOMAXPROCS(0), 1+len(all)/recordsPerGoroutine))
	var searching sync.WaitGroup
	for k := range shares {
		searching.Go(func() { shares[k] = selectAmong(all[:(k+1)*len(all)/len(shares)], k*len(all)/len(shares), f, o, limit) })
	}
	searching.Wait()
	best := o.keepFirst(slices.Concat(shares...), limit)
	found := make([]R, len(best))
	for k, c := range best {
		found[k] = all[c.index]
	}
	return found
}

// selectAmong returns a subset of the matches in all[from:] that includes the top limit matches. It skips records
// that cannot rank that high, to avoid sorting them.
func selectAmong[R Record](all []R, from int, f Filter, o Order, limit int) (best []candidate) {
	var worst *candidate // last of the top limit candidates when best was last truncated; nil until then
	for next := (candidate{from, make([]cell, len(o))}); next.index < len(all); next.index++ {
		if !f.Matches(all[next.index]) {
			continue
		}
		o.lookUp(all[next.index], next.cells)
		if worst != nil && o.compare(next, *worst) > 0 {
			continue
		}
		best = append(best, candidate{next.index, slices.Clone(next.cells)})
		if len(best) >= 2*limit {
			best = o.keepFirst(best, limit)
			worst = new(best[limit-1])
		}
	}
	return best
}

func (o Order) keepFirst(all []candidate, limit int) []candidate {
	slices.SortFunc(all, o.compare)
	return all[:min(limit, len(all))]
}

// lookUp fills cells with a record's value for each sort key.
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
