package state

import (
	"cohort/coordinator/wire"
)

// AttemptLog returns the attempt log's metadata, such as its last position and its last sealed position.
func (v *View) AttemptLog() wire.AttemptLog { return attemptLog(v.txn) }

// FindAttempt finds an attempt by student and wire.AttemptKey. It searches the tail and the newest KeepKnown sealed
// attempts.
func (v *View) FindAttempt(student, key string) (wire.AttemptPosition, bool) {
	return findAttempt(v.txn, student, key)
}

// AttemptsOf returns a student's attempts that are not sealed yet, in order. The caller must not change them.
func (v *View) AttemptsOf(student string) []*wire.Attempt {
	var found []*wire.Attempt
	for a := range eachRecord[attempt](v, tableAttempts, "student", student) {
		found = append(found, &a.Attempt)
	}
	return found
}

// AttemptTail returns up to limit of the oldest unsealed attempts. A limit of 0 means all.
func (v *View) AttemptTail(limit int) []wire.Attempt {
	var found []wire.Attempt
	for a := range eachRecord[attempt](v, tableAttempts, "id") {
		if limit > 0 && len(found) == limit {
			break
		}
		found = append(found, a.Attempt)
	}
	return found
}

// SegmentOf returns the segment that contains log position seq. ok is false if that position is not sealed.
func (v *View) SegmentOf(seq uint64) (s wire.AttemptSegment, ok bool) {
	segment := v.lastSegmentUpTo(seq)
	if segment == nil || segment.Last < seq {
		return s, false
	}
	return *segment, true
}

// lastSegmentUpTo returns the last segment that begins at or before log position seq, or nil.
func (v *View) lastSegmentUpTo(seq uint64) *wire.AttemptSegment {
	it := must(v.txn.ReverseLowerBound(tableSegments, "id", seq))
	segment, _ := it.Next().(*wire.AttemptSegment)
	return segment
}

// AttemptSegments returns, in order, the segments that contain attempts after the given log position.
func (v *View) AttemptSegments(after uint64) []wire.AttemptSegment {
	segments := []wire.AttemptSegment{}
	it := must(v.txn.LowerBound(tableSegments, "id", after+1))
	for r := it.Next(); r != nil; r = it.Next() {
		segments = append(segments, *r.(*wire.AttemptSegment))
	}
	// The first segment starts right after the given position, so no earlier segment is needed.
	if len(segments) > 0 && segments[0].First == after+1 {
		return segments
	}

	// If the given position is inside a segment, that segment must be included too.
	previous := v.lastSegmentUpTo(after)
	if previous != nil && previous.Last > after {
		segments = append([]wire.AttemptSegment{*previous}, segments...)
	}
	return segments
}
