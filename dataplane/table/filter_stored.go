package table

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table/schema"
)

// SelectsStored reports whether a stored answer, given by its events, is within the time bounds and passes the filters on the
// student, the item and the skill. It ignores other filters, because a dataset does not have their columns.
func (m *Mapper) SelectsStored(answer []dataplane.Event) bool {
	first := &answer[0]
	for k := range m.filters {
		f := &m.filters[k]
		var listed bool
		switch f.field {
		case schema.FieldStudent:
			listed = slices.ContainsFunc(f.listed, func(id string) bool { return id != "" && m.mask.Mask(id) == first.Student })
		case schema.FieldItem:
			listed = m.isListed(f, first.Item)
		case schema.FieldSkill:
			listed = slices.ContainsFunc(answer, func(e dataplane.Event) bool { return m.isListed(f, e.Skill) })
		default:
			continue
		}
		if listed != f.keep {
			return false
		}
	}
	return !m.bounds.Excludes(first.Time)
}
