package table

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table/schema"
)

// SelectsStored reports whether event k of a stored answer passes the filters on the student, the item and the skill. It ignores
// other filters, because a dataset does not have their columns. Each skill may have had a row of its own, so dropping a skill does not
// drop the answer's other skills.
func (m *Mapper) SelectsStored(answer []dataplane.Event, k int) bool {
	e := &answer[k]
	for n := range m.filters {
		f := &m.filters[n]
		var listed bool
		switch {
		case f.field == schema.FieldStudent:
			listed = slices.ContainsFunc(f.listed, func(id string) bool { return id != "" && m.mask.Mask(id) == e.Student })
		case f.field == schema.FieldItem:
			listed = m.isListed(f, e.Item)
		case f.field != schema.FieldSkill:
			continue
		case f.keep:
			listed = slices.ContainsFunc(answer, func(other dataplane.Event) bool { return m.isListed(f, other.Skill) })
		default:
			listed = m.isListed(f, e.Skill)
		}
		if listed != f.keep {
			return false
		}
	}
	return true
}
