package lake

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// Moves lists the answers that a newer record has given to another student or item.
type Moves struct {
	// From has the sorted IDs of the answers that each student has lost under decision.MoveIfUnique.
	From map[string][]string
	// Keys has the sorted keys of the answers that each student has lost under another rule; see decision.MatchKey and decision.CompareKeys.
	Keys    map[string][]dataplane.AnswerKey
	Answers int64 // number of answers in From and Keys
	// Refused counts the answers that look moved, but stay. Under decision.MoveAccounts, these are the answers that
	// decision.MoveRows would remove.
	Refused int64
	// Reused counts the IDs whose answers have different times, under decision.MoveRows. All of these answers stay.
	Reused int64
	// Tied counts the answers that stay beside another answer with the same ID, time and revision. Under decision.MoveAccounts, the
	// two must come from different files.
	Tied int64
	// Students counts the students who have an answer before the moves.
	Students int64
}

var _ decision.Moves = Moves{}

// Remove removes the moved answers from a student's events, in place. It keeps markers.
func (m Moves) Remove(events []dataplane.Event) []dataplane.Event {
	if len(events) == 0 {
		return events
	}
	student := events[0].Student
	if m.From[student] == nil && m.Keys[student] == nil {
		return events
	}
	return slices.DeleteFunc(events, m.has)
}

func (m Moves) has(e dataplane.Event) bool {
	_, hasID := slices.BinarySearch(m.From[e.Student], e.ID)
	_, hasKey := slices.BinarySearchFunc(m.Keys[e.Student], decision.MatchKey(&e), decision.CompareKeys)
	return (hasID || hasKey) && !decision.IsMarker(e.State)
}

// sortLists sorts the lists of all students.
func (m Moves) sortLists() {
	for _, ids := range m.From {
		slices.Sort(ids)
	}
	for _, keys := range m.Keys {
		slices.SortFunc(keys, decision.CompareKeys)
	}
}
