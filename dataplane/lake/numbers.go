package lake

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// joinedColumns says for which columns 12 and 12.0 are one name: those whose names are all whole
// numbers, some of them with decimals.
type joinedColumns struct{ items, skills bool }

// JoinNumbers returns the events with 12 and 12.0 as one name, if the names of all items, or of all
// skills, are whole numbers (see value.WholeNumbers). If no name changes, it returns e itself. The
// result shares its memory with e, and no event may be added to it.
func (e *Events) JoinNumbers() *Events {
	join := joinedColumns{joinChanges(e.items.All()), joinChanges(e.skills.All())}
	if join == (joinedColumns{}) {
		return e
	}
	out := *e
	out.join = join
	return &out
}

// Joined returns an event with the names that it has after JoinNumbers.
func (e *Events) Joined(event dataplane.Event) dataplane.Event {
	if e.join.items {
		event.Item = value.WithoutDecimals(event.Item)
	}
	if e.join.skills {
		event.Skill = value.WithoutDecimals(event.Skill)
	}
	return event
}

func hasDecimals(name string) bool { return value.WithoutDecimals(name) != name }

// joinChanges reports whether joining changes a column with these names: all are whole numbers,
// and some have decimals.
func joinChanges(names []string) bool {
	return slices.ContainsFunc(names, hasDecimals) && value.WholeNumbers(names)
}
