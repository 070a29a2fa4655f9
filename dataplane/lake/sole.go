package lake

import (
	"hash/maphash"
	"math/bits"
	"slices"

	"cohort/dataplane"
)

// soleFilter quickly finds events that are the only event of their answer. These events can skip the map lookup by
// dataplane.AnswerKey, which costs more than all other work on an event. The filter counts events by hash, so a
// collision can make it miss such an event, but it has no false positives.
type soleFilter struct {
	all    bool // true if every answer has only one event; counts is then unused
	seed   maphash.Seed
	places []uint32 // each event's index in counts
	counts []uint8  // number of events in each slot, capped at 2
}

// fill rebuilds the filter from a student's n events.
func (f *soleFilter) fill(n int, event func(k int) *dataplane.Event) {
	const sparse = 16 // minimum number of slots per event
	f.all = differInTime(n, event)
	if f.all {
		return
	}
	if f.counts == nil {
		f.seed = maphash.MakeSeed()
	}
	size := 1 << bits.Len(uint(sparse*n))
	f.places = f.places[:0]
	f.counts = slices.Grow(f.counts[:0], size)[:size]
	clear(f.counts)
	for k := range n {
		e := event(k)
		hash := uint64(e.Time+e.Order) * 0x9e3779b97f4a7c15 >> 32
		if e.ID != "" {
			hash = maphash.String(f.seed, e.ID)
		}
		place := uint32(hash) & uint32(size-1)
		f.places = append(f.places, place)
		f.counts[place] = min(f.counts[place]+1, 2)
	}
}

// differInTime reports whether n events have no IDs and ascending times, so that no two of them belong to one answer.
func differInTime(n int, event func(k int) *dataplane.Event) bool {
	var last int64
	for k := range n {
		e := event(k)
		if e.ID != "" || (k > 0 && e.Time <= last) {
			return false
		}
		last = e.Time
	}
	return true
}

// isSole reports whether event k is certain to be the only event of its answer.
func (f *soleFilter) isSole(k int) bool { return f.all || f.counts[f.places[k]] == 1 }
