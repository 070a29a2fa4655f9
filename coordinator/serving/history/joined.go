package history

import (
	"slices"
	"unsafe"

	"cohort/coordinator/serving/attempts"
	"cohort/dataplane/join"
	"cohort/dataplane/support/textblock"
)

// Joined describes a student's whole history: a head, followed by the attempts that are not in the head, in their own order.
// The slot of an answer is its index in that sequence, and its position is its index among the answers that are not omitted. A
// Joined is immutable, and its zero value describes a student with only attempts.
type Joined struct {
	// Key identifies the head and the omitted answers among the histories of a student that have the same Disorder. It is
	// empty if there are neither.
	Key string

	head    []attempts.Answer // the dataset's answers that the join has kept, merged with the attempts that belong among them
	places  []int32           // place of each answer in head (see attempts.Recorded), or join.None if it is not an attempt
	slots   []uint32          // the inverse of places
	omitted []uint64          // slots of the answers that Without has left out, in ascending order
}

// add appends an answer to the head. place is join.None for an answer from the dataset.
func (j *Joined) add(a attempts.Answer, place int) {
	if place != join.None {
		for len(j.slots) <= place {
			j.slots = append(j.slots, 0)
		}
		j.slots[place] = uint32(len(j.head))
	}
	j.head = append(j.head, a)
	j.places = append(j.places, int32(place))
}

// copyTexts gives the head its own strings, so that it does not keep the student's whole history in memory.
func (j *Joined) copyTexts() {
	var texts textblock.Allocator
	for k := range j.head {
		a := &j.head[k]
		for _, text := range [...]*string{&a.ID, &a.Item, &a.Skill, (*string)(&a.Skills), &a.Together} {
			*text = texts.Clone(*text)
		}
	}
}

// bytes returns the approximate memory usage.
func (j *Joined) bytes() int {
	size := cap(j.head)*int(unsafe.Sizeof(attempts.Answer{})) + 4*(cap(j.places)+cap(j.slots))
	for k := range j.head {
		a := &j.head[k]
		size += len(a.ID) + len(a.Item) + len(a.Skill) + len(a.Skills) + len(a.Together)
	}
	return size
}

// FromData returns the number of answers that come from the dataset.
func (j *Joined) FromData() uint64 {
	count := uint64(len(j.head) - len(j.slots))
	for _, slot := range j.omitted {
		if _, isAttempt := j.attemptIn(slot); !isAttempt {
			count--
		}
	}
	return count
}

// PositionOf returns the position of the attempt with the given place. It also accepts the place after the last attempt.
func (j *Joined) PositionOf(place uint64) uint64 { return j.positionAt(j.slotOf(place)) }

func (j *Joined) slotOf(place uint64) uint64 {
	if place < uint64(len(j.slots)) {
		return uint64(j.slots[place])
	}
	offsetAfterHead := place - uint64(len(j.slots))
	return uint64(len(j.head)) + offsetAfterHead
}

// FirstPositionFrom returns the lowest position of any attempt at or after the given place. It may differ from
// PositionOf, because a join can reorder the attempts in the head.
func (j *Joined) FirstPositionFrom(place uint64) uint64 {
	if place < uint64(len(j.slots)) {
		return j.positionAt(uint64(slices.Min(j.slots[place:])))
	}
	return j.PositionOf(place)
}

// AttemptAt returns the place of the attempt at a position. ok is false if the answer there comes from the dataset.
func (j *Joined) AttemptAt(position uint64) (place uint64, ok bool) {
	return j.attemptIn(j.slotAt(position))
}

func (j *Joined) attemptIn(slot uint64) (place uint64, ok bool) {
	if slot >= uint64(len(j.head)) {
		offsetAfterHead := slot - uint64(len(j.head))
		return uint64(len(j.slots)) + offsetAfterHead, true
	}
	if j.places[slot] == join.None {
		return 0, false
	}
	return uint64(j.places[slot]), true
}

// Answers returns the answers at the positions [from, to), given the attempts that were joined. The caller must not change them.
func (j *Joined) Answers(log *attempts.Recorded, from, to uint64) ([]attempts.Answer, error) {
	if from == to {
		return nil, nil
	}
	first := j.slotAt(from)
	end := j.slotAt(to-1) + 1
	answers, err := j.answersIn(log, first, end)
	if err != nil || end-first == to-from {
		return answers, err
	}
	return j.withoutOmitted(answers, first), nil
}

// answersIn returns the answers in the slots [from, to).
func (j *Joined) answersIn(log *attempts.Recorded, from, to uint64) ([]attempts.Answer, error) {
	headEnd := uint64(len(j.head))
	if to <= headEnd {
		return j.head[from:to], nil
	}
	firstPlace, _ := j.attemptIn(max(from, headEnd))
	endPlace, _ := j.attemptIn(to)
	logged, err := log.Answers(firstPlace, endPlace)
	if err != nil || from >= headEnd {
		return logged, err
	}
	return slices.Concat(j.head[from:], logged), nil
}
