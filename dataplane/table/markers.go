package table

import (
	"cohort/dataplane"
	"cohort/dataplane/decision"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// HiddenByOtherColumn is the state that Mapper.HidesFiltered gives to a row that fails a filter on a column other than the student,
// the item and the skill.
const HiddenByOtherColumn = decision.Hidden + 1

// exclude notes that the job excludes the current row for a reason, and returns the reason. An empty reason excludes nothing.
func (m *Mapper) exclude(reason string) string {
	m.isExcluded = reason != ""
	return reason
}

// excludeByFilter is exclude for the reason that a filter has given. With HidesFiltered, it hides the row's events instead.
func (m *Mapper) excludeByFilter(reason string) string {
	if reason != "" && m.HidesFiltered {
		m.event.State = max(m.event.State, decision.Hidden)
		return ""
	}
	return m.exclude(reason)
}

// markExcluded passes the marker of the current row to r.Mark, if the job excludes the row.
func (r *Reader) markExcluded(v *schema.Values) error {
	if r.Mark == nil || !r.KeepsRecords || !r.isExcluded {
		return nil
	}
	marker, ok := r.markerOf(v)
	if !ok {
		return nil
	}
	if r.StampsFiles && r.isSkillExcluded {
		marker.File = decision.NoFile
	}
	return r.Mark(marker)
}

// markerOf returns the marker of an excluded row. ok is false if the row is invalid, is outside the time range, or belongs to an
// erased student.
func (m *Mapper) markerOf(v *schema.Values) (marker dataplane.Event, ok bool) {
	if m.checkValues(v) != nil {
		return marker, false
	}
	m.mergeItemSpelling(v)
	e := dataplane.Event{ID: value.ID(v[schema.FieldID]), Item: value.Name(v[schema.FieldItem])}
	updated, fault := m.parseUpdated(v[schema.FieldUpdated])
	if fault != nil {
		return marker, false
	}
	e.Updated = updated
	e.Order, _ = parseOrder(v[schema.FieldOrder])
	e.Time, fault = m.parseTime(v[schema.FieldTime]) // an answer that is not graded yet may have no time
	if fault == nil && m.bounds.Excludes(e.Time) {
		return marker, false
	}
	student := v[schema.FieldStudent]
	if m.accounts != nil && m.accounts.isErased(student, v[schema.FieldSite]) {
		return marker, false
	}
	e.Student = m.mask.Mask(student)
	return decision.NewMarker(&e, decision.Excluded), e.Student != ""
}

// MarkIdentified returns a table.Reader.Mark that adds the markers of rows with an ID. Other rows have no revisions.
func MarkIdentified(add func(dataplane.Event) error) func(dataplane.Event) error {
	return func(marker dataplane.Event) error {
		if marker.ID == "" {
			return nil
		}
		return add(marker)
	}
}
