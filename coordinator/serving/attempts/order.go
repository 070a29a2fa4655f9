package attempts

import (
	"cmp"
	"slices"
)

// timeOrder maps the ranks of a student's entries (see selection) to the places of their answers (see Recorded), and back. It
// lists only the entries up to the last late answer or correction, because the later entries follow in log order. The
// zero value describes a history that has neither.
type timeOrder struct {
	ranks  []uint32 // by place: the newest entry of the answer
	places []uint32 // by rank: the answer that the entry records or corrects
}

// replaced returns the number of entries that corrections have replaced.
func (o *timeOrder) replaced() uint64 { return uint64(len(o.places) - len(o.ranks)) }

func (o *timeOrder) rankAt(place uint64) uint64 {
	if place < uint64(len(o.ranks)) {
		return uint64(o.ranks[place])
	}
	return place + o.replaced()
}

func (o *timeOrder) placeAt(rank uint64) uint64 {
	if rank < uint64(len(o.places)) {
		return uint64(o.places[rank])
	}
	return rank - o.replaced()
}

// orderThrough returns the order of a history with the given Recorded.Disorder. The selection keeps the newest order. Requests
// for one student sort one after another, which bounds their memory.
func (h *history) orderThrough(disorder uint64) (order timeOrder, err error) {
	if disorder == 0 {
		return order, nil
	}
	h.selecting.Lock()
	defer h.selecting.Unlock()
	if disorder != h.selected.summary.Disorder {
		return h.sortThrough(disorder)
	}
	if h.selected.order.ranks == nil {
		*h.selected.order, err = h.sortThrough(disorder)
	}
	return *h.selected.order, err
}

// sortThrough sorts the entries in the scope, up to and including the given Seq.
func (h *history) sortThrough(seq uint64) (timeOrder, error) {
	count, err := h.rankOf(seq + 1)
	if err != nil {
		return timeOrder{}, err
	}
	loaded, err := h.preload(count)
	if err != nil {
		return timeOrder{}, err
	}
	s := entrySorter{answers: make([]sortedAnswer, 0, count), seqs: make([]uint64, 0, count), arrivals: make([]uint32, 0, count)}
	if err := loaded.visitSelected(0, count, s.add); err != nil {
		return timeOrder{}, err
	}
	return s.sort(), nil
}

// entrySorter sorts a student's entries by time, breaks ties by arrival order, and replaces corrected answers with
// their corrections. An extraction of the log orders the entries in the same way.
type entrySorter struct {
	answers  []sortedAnswer // in arrival order
	seqs     []uint64       // by rank
	arrivals []uint32       // by rank
}

// sortedAnswer holds the newest version of an answer. A correction keeps the original entry's tie-breakers.
type sortedAnswer struct {
	time    int64  // see entry.sortTime
	newest  int64  // progress.Newest of the original entry
	arrival uint32 // index in entrySorter.answers
	rank    uint32
}

// add adds the next entry. A correction whose corrected entry has not been added counts as an answer.
func (s *entrySorter) add(e *entry) {
	arrival, isCorrection := s.findCorrected(e)
	if !isCorrection {
		arrival = uint32(len(s.answers))
		s.answers = append(s.answers, sortedAnswer{newest: e.Newest, arrival: arrival})
	}
	answer := &s.answers[arrival]
	answer.time = e.sortTime(answer.newest)
	answer.rank = uint32(len(s.seqs))
	s.seqs = append(s.seqs, e.Seq)
	s.arrivals = append(s.arrivals, arrival)
}

// findCorrected returns the index of the answer that an entry corrects.
func (s *entrySorter) findCorrected(e *entry) (arrival uint32, found bool) {
	if e.Corrects == 0 {
		return 0, false
	}
	rank, found := slices.BinarySearch(s.seqs, e.Corrects)
	if !found {
		return 0, false
	}
	return s.arrivals[rank], true
}

// sort returns the order. No entry may be added afterwards.
func (s *entrySorter) sort() timeOrder {
	slices.SortStableFunc(s.answers, func(a, b sortedAnswer) int { return cmp.Compare(a.time, b.time) })
	order := timeOrder{ranks: make([]uint32, len(s.answers)), places: make([]uint32, len(s.arrivals))}
	placeOfArrival := make([]uint32, len(s.answers))
	for place, answer := range s.answers {
		order.ranks[place] = answer.rank
		placeOfArrival[answer.arrival] = uint32(place)
	}
	for rank, arrival := range s.arrivals {
		order.places[rank] = placeOfArrival[arrival]
	}
	return order
}
