package dkt

import (
	"sync"

	"cohort/dkt/sequence"
	"cohort/kernels"
)

// lookahead expands a batch while the previous batch is being computed. Every member needs the whole batch, so this work does
// not shrink with more members or threads.
type lookahead struct {
	running sync.WaitGroup
	order   []int32 // the rest of an epoch's order, whose first batch is being expanded
	batch   []kernels.Sequence
}

// take returns the first batch of an order, and starts to expand the second.
func (l *lookahead) take(set *sequence.Set, order []int32, size int) []kernels.Sequence {
	l.running.Wait()
	size = min(size, len(order))
	batch := l.batch
	if size == 0 || len(l.order) == 0 || &l.order[0] != &order[0] {
		batch = set.Expand(order[:size])
	}
	l.order = order[size:]
	if len(l.order) > 0 {
		l.running.Go(func() { l.batch = set.Expand(l.order[:min(size, len(l.order))]) })
	}
	return batch
}
