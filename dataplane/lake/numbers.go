package lake

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// joinedColumns marks the columns in which 12 and 12.0 are the same name. In such a column, all names are whole
// numbers, and some are written with decimals.
type joinedColumns struct{ items, skills bool }

// JoinNumbers returns a view of the events in which 12 and 12.0 are the same name. This applies to the items or the
// skills only if all of their names are whole numbers (see value.WholeNumbers). If no name changes, it returns e
// itself. The result shares memory with e, so no event may be added to it.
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
	event.Item = joinedName(event.Item, e.join.items)
	event.Skill = joinedName(event.Skill, e.join.skills)
	return event
}

// joinedName returns a name as it is written in a column that joins numbers, or in a column that does not.
func joinedName(name string, joins bool) string {
	if joins {
		return value.WithoutDecimals(name)
	}
	return name
}

func hasDecimals(name string) bool { return value.WithoutDecimals(name) != name }

// joinChanges reports whether JoinNumbers would change a column with these names. It would if all names are whole
// numbers and some are written with decimals, such as 12.0.
func joinChanges(names []string) bool {
	return slices.ContainsFunc(names, hasDecimals) && value.WholeNumbers(names)
}
