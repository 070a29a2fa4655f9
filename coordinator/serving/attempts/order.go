package attempts

import (
	"cmp"
	"slices"
)

// ordered holds a student's answers in time order. It is needed if the log has late answers or corrections.
type ordered struct {
	answers []Answer
	entries []entry           // the newest entry of each answer
	places  map[uint64]uint64 // index in answers of each entry's answer, keyed by the entry's Seq
}

// orderEntries sorts a student's entries by time, breaks ties by arrival order, and replaces corrected answers with
// their corrections. An extraction of the log orders the entries in the same way.
func orderEntries(entries []entry) *ordered {
	slots := make([]entry, 0, len(entries))
	slotOf := make(map[uint64]int, len(entries))
	for _, e := range entries {
		seq := e.Seq
		k, corrects := slotOf[e.Corrects]
		if corrects {
			e.Seq = slots[k].Seq
			e.progress = slots[k].progress // a correction keeps the original entry's tie-breakers
			slots[k] = e
		} else {
			k = len(slots)
			slots = append(slots, e)
		}
		slotOf[seq] = k
	}
	order := make([]int, len(slots))
	for k := range order {
		order[k] = k
	}
	slices.SortFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(slots[a].sortTime(), slots[b].sortTime()), cmp.Compare(slots[a].Seq, slots[b].Seq))
	})
	o := &ordered{answers: make([]Answer, len(slots)), entries: make([]entry, len(slots)), places: make(map[uint64]uint64, len(entries))}
	place := make([]uint64, len(slots))
	for at, k := range order {
		o.answers[at] = slots[k].Answer
		place[k] = uint64(at)
		o.entries[at] = slots[k]
	}
	for seq, k := range slotOf {
		o.places[seq] = place[k]
	}
	return o
}
