package decision

import "cohort/dataplane"

// The states of a stored record. The numbers are stored. A marker is an event that has only the key of an answer, its time and
// its Version.
const (
	// Visible is the state of every event of a dataset.
	Visible dataplane.RecordState = iota
	// Excluded marks a record that the job has excluded, such as one with partial credit. It withdraws the answer's older records.
	Excluded
	// Withdrawn marks a stored answer that was removed, because the job excludes the current form of its row in a table.
	Withdrawn
	// Moved marks a stored answer that was removed, because it has moved to another row of a table or to an erased student.
	Moved
	// Hidden is the lowest state of a record that data.filter has set aside. A record with the state Hidden+k is known to pass
	// the filters in element k of lake.Extraction.PassedFilters.
	Hidden
)

// IsMarker reports whether an event with this state is a marker.
func IsMarker(state dataplane.RecordState) bool { return state != Visible && state < Hidden }

// IsHidden reports whether data.filter has set aside a record with this state.
func IsHidden(state dataplane.RecordState) bool { return state >= Hidden }

// NewMarker returns a marker for an event's answer.
func NewMarker(e *dataplane.Event, state dataplane.RecordState) dataplane.Event {
	marker := dataplane.Event{Student: e.Student, ID: e.ID, Item: e.Item, Time: e.Time, Updated: e.Updated, File: e.File, State: state}
	if e.ID == "" {
		marker.Order = e.Order // part of the key
	}
	return marker
}
