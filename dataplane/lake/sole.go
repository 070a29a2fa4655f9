package lake

import (
	"hash/maphash"
	"math/bits"
	"slices"

	"cohort/dataplane"
)

// soleFilter finds most of those events of a student that are the only one of their answer. They need not be looked up by
// their dataplane.AnswerKey, which takes longer than all else that is done with an event.
type soleFilter struct {
	all    bool // every event is the only one of its answer
	seed   maphash.Seed
	places []uint32 // of each event in counts
	counts []uint8  // how many events have a place, up to 2
}

// fill takes the n events of a student.
func (f *soleFilter) fill(n int, event func(k int) *dataplane.Event) {
	const sparse = 16 // places for each event, at least
	if f.all = differInTime(n, event); f.all {
		return
	}
	if f.counts == nil {
		f.seed = maphash.MakeSeed()
	}
	size := 1 << bits.Len(uint(sparse*n))
	f.places, f.counts = f.places[:0], slices.Grow(f.counts[:0], size)[:size]
	clear(f.counts)
	for k := range n {
		e := event(k)
		hash := uint64(e.Time+e.Order) * 0x9e3779b97f4a7c15 >> 32
		if e.ID != "" {
			hash = maphash.String(f.seed, e.ID)
		}
		place := uint32(hash) & uint32(size-1)
		f.places, f.counts[place] = append(f.places, place), min(f.counts[place]+1, 2)
	}
}

// differInTime reports whether n events have no IDs and ascending times, so that no two of them belong to one answer.
func differInTime(n int, event func(k int) *dataplane.Event) bool {
	var last int64
	for k := range n {
		e := event(k)
		if e.ID != "" || k > 0 && e.Time <= last {
			return false
		}
		last = e.Time
	}
	return true
}

// isSole reports whether event k surely is the only one of its answer.
func (f *soleFilter) isSole(k int) bool { return f.all || f.counts[f.places[k]] == 1 }
