package history

import (
	"slices"

	"cohort/coordinator/serving/attempts"
)

// Joined describes a student's whole history: Head, followed by the attempts that are not in Head, in their own order.
// The position of an answer is its index in that sequence. A Joined is immutable, and its zero value describes a
// student with only attempts.
type Joined struct {
	// Head is the beginning of the history. It has the dataset's answers that the join has kept, merged with the
	// attempts that belong among them.
	Head []attempts.Answer
	// Key identifies Head among the histories of a student that have the same Disorder. It is empty if Head is.
	Key string

	positions []uint64          // position of each attempt in Head, by its place (see attempts.Recorded)
	places    map[uint64]uint64 // the inverse of positions
	omitted   map[uint64]bool   // places of the attempts that Without has left out; each has the position of the next answer
}

// placeAttempt appends the attempt with the given place to Head.
func (j *Joined) placeAttempt(place int, a attempts.Answer) {
	if j.places == nil {
		j.places = map[uint64]uint64{}
	}
	position := j.setPosition(place)
	j.places[position] = uint64(place)
	j.Head = append(j.Head, a)
}

// setPosition records that the attempt with the given place has the position len(j.Head), where the next answer will be
// appended. It returns that position.
func (j *Joined) setPosition(place int) uint64 {
	if missing := place + 1 - len(j.positions); missing > 0 {
		j.positions = append(j.positions, make([]uint64, missing)...)
	}
	j.positions[place] = uint64(len(j.Head))
	return j.positions[place]
}

// FromData returns the number of answers that come from the dataset.
func (j *Joined) FromData() uint64 { return uint64(len(j.Head) - len(j.places)) }

// PositionOf returns the position of the attempt with the given place. It also accepts the place after the last attempt.
func (j *Joined) PositionOf(place uint64) uint64 {
	if place < uint64(len(j.positions)) {
		return j.positions[place]
	}
	offsetAfterHead := place - uint64(len(j.positions))
	return uint64(len(j.Head)) + offsetAfterHead
}

// FirstPositionFrom returns the lowest position of any attempt at or after the given place. It may differ from
// PositionOf, because a join can reorder the attempts in Head.
func (j *Joined) FirstPositionFrom(place uint64) uint64 {
	if place < uint64(len(j.positions)) {
		return slices.Min(j.positions[place:])
	}
	return j.PositionOf(place)
}

// AttemptAt returns the place of the attempt at a position. ok is false if the answer there comes from the dataset.
func (j *Joined) AttemptAt(position uint64) (place uint64, ok bool) {
	if position >= uint64(len(j.Head)) {
		offsetAfterHead := position - uint64(len(j.Head))
		return uint64(len(j.positions)) + offsetAfterHead, true
	}
	place, ok = j.places[position]
	return place, ok
}
