package dataplane

// RecordState says whether a stored record is part of a pipeline's dataset. Every event of a dataset is Visible. The other states
// occur only among the stored records, from feature level 27; see lake.Extraction.Written. The numbers are stored.
type RecordState uint32

// A marker is an event that has only the key of an answer, its time and its revision.
const (
	Visible RecordState = iota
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
func (s RecordState) IsMarker() bool { return s != Visible && s < Hidden }

// IsHidden reports whether data.filter has set a record aside.
func (s RecordState) IsHidden() bool { return s >= Hidden }

// Marker returns a marker for the event's answer.
func (e *Event) Marker(state RecordState) Event {
	marker := Event{Student: e.Student, ID: e.ID, Item: e.Item, Time: e.Time, Updated: e.Updated, State: state}
	if e.ID == "" {
		marker.Order = e.Order // part of the key
	}
	return marker
}
