package history

import (
	"encoding/binary"
	"hash/fnv"
	"slices"
	"strconv"

	"cohort/coordinator/serving/attempts"
)

// Without returns the history without the answers at the given positions, which must be ascending. answers is the whole
// history, at least up to the last of these positions.
func (j *Joined) Without(answers []attempts.Answer, omitted []uint64) *Joined {
	if len(omitted) == 0 {
		return j
	}
	lastOmitted := omitted[len(omitted)-1]
	end := max(lastOmitted+1, uint64(len(j.Head)))
	kept := &Joined{Key: j.Key + digestOfPositions(omitted)}
	for position := range end {
		place, isAttempt := j.AttemptAt(position)
		_, isOmitted := slices.BinarySearch(omitted, position)
		switch {
		case isOmitted && isAttempt:
			kept.omitAttempt(place)
		case isOmitted: // an answer from the dataset needs no record
		case isAttempt:
			kept.placeAttempt(int(place), answers[position])
		default:
			kept.Head = append(kept.Head, answers[position])
		}
	}
	return kept
}

// omitAttempt records that the attempt with the given place does not count.
func (j *Joined) omitAttempt(place uint64) {
	j.setPosition(int(place))
	if j.omitted == nil {
		j.omitted = map[uint64]bool{}
	}
	j.omitted[place] = true
}

// IsOmitted reports whether the attempt with the given place is left out of the history.
func (j *Joined) IsOmitted(place uint64) bool { return j.omitted[place] }

// digestOfPositions returns a short hash of omitted positions, which Without appends to Joined.Key.
func digestOfPositions(positions []uint64) string {
	var numbers []byte
	for _, position := range positions {
		numbers = binary.AppendUvarint(numbers, position)
	}
	digest := fnv.New64a()
	digest.Write(numbers)
	return "-" + strconv.FormatUint(digest.Sum64(), 36)
}
