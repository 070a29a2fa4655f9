package extract

import (
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// rowKey identifies a row whose student or item may have changed. The ID alone is not enough, because a table may reuse the
// IDs of deleted rows.
type rowKey struct {
	id   string
	time int64
}

func rowKeyOf(e *dataplane.Event) rowKey { return rowKey{e.ID, e.Time} }

// studentPair receives a student's stored events, and the student's events in a new read of the source.
type studentPair = func(stored, current []dataplane.Event) error

// findMovedRows returns the rows of the stored answers that a new read has only under another student or key. pairs visits all
// students. Teams share an ID and a time too, so the other answer must be new, unless IDs are known to be unique.
func findMovedRows(
	pairs func(studentPair) error, keyOf func(*dataplane.Event) dataplane.AnswerKey, isUnique bool,
) (hasMoved map[rowKey]bool, err error) {
	hasMoved = map[rowKey]bool{} // has a key for each missing answer
	err = pairs(func(stored, current []dataplane.Event) error {
		for _, e := range findUnmatchedEvents(stored, current, keyOf) {
			if e.ID != "" && !decision.IsMarker(e.State) {
				hasMoved[rowKey{strings.Clone(e.ID), e.Time}] = false
			}
		}
		return nil
	})
	if err != nil || len(hasMoved) == 0 {
		return hasMoved, err
	}
	err = pairs(func(stored, current []dataplane.Event) error {
		if !isUnique {
			current = findUnmatchedEvents(current, stored, keyOf)
		}
		for k := range current {
			if _, isMissing := hasMoved[rowKeyOf(&current[k])]; isMissing {
				hasMoved[rowKey{strings.Clone(current[k].ID), current[k].Time}] = true
			}
		}
		return nil
	})
	return hasMoved, err
}

// findUnmatchedEvents returns the events whose keys none of the other events has.
func findUnmatchedEvents(
	events, others []dataplane.Event, keyOf func(*dataplane.Event) dataplane.AnswerKey,
) (found []dataplane.Event) {
	known := make(map[dataplane.AnswerKey]bool, len(others))
	for k := range others {
		known[keyOf(&others[k])] = true
	}
	for k := range events {
		if !known[keyOf(&events[k])] {
			found = append(found, events[k])
		}
	}
	return found
}
