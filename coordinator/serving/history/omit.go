package history

import (
	"slices"
	"sort"

	"cohort/coordinator/serving/attempts"
)

// Without returns the history without the answers at the given positions, which must be ascending. j must not omit answers itself.
func (j *Joined) Without(omitted []uint64) *Joined {
	if len(omitted) == 0 {
		return j
	}
	kept := *j
	kept.Key += digestOfPositions(omitted)
	kept.omitted = omitted
	return &kept
}

// Omitted returns the number of answers that Without has left out.
func (j *Joined) Omitted() int { return len(j.omitted) }

// IsOmitted reports whether the attempt with the given place is left out of the history.
func (j *Joined) IsOmitted(place uint64) bool {
	_, isOmitted := slices.BinarySearch(j.omitted, j.slotOf(place))
	return isOmitted
}

// positionAt returns the position of the answer in a slot. An omitted answer has the position of the next answer.
func (j *Joined) positionAt(slot uint64) uint64 {
	omittedBefore, _ := slices.BinarySearch(j.omitted, slot)
	return slot - uint64(omittedBefore)
}

// slotAt returns the slot of the answer at a position.
func (j *Joined) slotAt(position uint64) uint64 {
	omittedBefore := sort.Search(len(j.omitted), func(k int) bool { return j.omitted[k]-uint64(k) > position })
	return position + uint64(omittedBefore)
}

// withoutOmitted returns a copy of the answers in consecutive slots, without the omitted answers.
func (j *Joined) withoutOmitted(answers []attempts.Answer, firstSlot uint64) []attempts.Answer {
	kept := make([]attempts.Answer, 0, len(answers))
	for k := range answers {
		if _, isOmitted := slices.BinarySearch(j.omitted, firstSlot+uint64(k)); !isOmitted {
			kept = append(kept, answers[k])
		}
	}
	return kept
}
