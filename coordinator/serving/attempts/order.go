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
	slots, slotOf := applyCorrections(entries)
	slotsByTime := make([]int, len(slots))
	for slot := range slotsByTime {
		slotsByTime[slot] = slot
	}
	slices.SortFunc(slotsByTime, func(a, b int) int {
		return cmp.Or(
			cmp.Compare(slots[a].sortTime(), slots[b].sortTime()),
			cmp.Compare(slots[a].Seq, slots[b].Seq),
		)
	})

	o := &ordered{
		answers: make([]Answer, len(slots)),
		entries: make([]entry, len(slots)),
		places:  make(map[uint64]uint64, len(entries)),
	}
	placeOfSlot := make([]uint64, len(slots))
	for place, slot := range slotsByTime {
		o.answers[place] = slots[slot].Answer
		o.entries[place] = slots[slot]
		placeOfSlot[slot] = uint64(place)
	}
	for seq, slot := range slotOf {
		o.places[seq] = placeOfSlot[slot]
	}
	return o
}

// applyCorrections returns one slot for each answer, in arrival order. A slot holds the answer's newest version. slotOf
// maps the Seq of each entry to the index of its slot. A correction whose corrected entry is not in the list gets its
// own slot.
func applyCorrections(entries []entry) (slots []entry, slotOf map[uint64]int) {
	slots = make([]entry, 0, len(entries))
	slotOf = make(map[uint64]int, len(entries))
	for _, e := range entries {
		slot, isCorrection := slotOf[e.Corrects] // false for an original answer, because no entry has Seq 0
		if !isCorrection {
			slotOf[e.Seq] = len(slots)
			slots = append(slots, e)
			continue
		}
		slotOf[e.Seq] = slot

		// A correction keeps the original entry's tie-breakers.
		e.Seq = slots[slot].Seq
		e.progress = slots[slot].progress
		slots[slot] = e
	}
	return slots, slotOf
}
