package decision

import "cohort/dataplane"

// MoveRule says when a newer record takes an answer from another student or item. The values are stored.
type MoveRule string

// From feature level 27, data.columns.id_unique selects the rule.
const (
	// MoveIfUnique gives an answer to the student who has the newest record with its ID, item and time, if IDs look unique across
	// students. It is the rule of feature level 26.
	MoveIfUnique MoveRule = ""
	// MoveAccounts is like MoveIfUnique, but moves a student's answers only if all of them go to one other student.
	MoveAccounts MoveRule = "accounts"
	// MoveRows lets a newer record with the same ID and time replace an answer, whatever its student and item.
	MoveRows MoveRule = "rows"
	// MoveNothing keeps every answer with its student and item.
	MoveNothing MoveRule = "nothing"
)

// KeepsRecords reports whether an extraction with this rule has the format of feature level 27, with markers and scaled revisions.
func KeepsRecords(rule MoveRule) bool { return rule != MoveIfUnique }

// Moves knows the answers that a MoveRule has moved. Finding them needs the records of all students; see lake.Owners.
type Moves interface {
	// Remove removes the moved answers from a student's events, in place. It keeps markers.
	Remove(events []dataplane.Event) []dataplane.Event
}
