package table

import (
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/table/schema"
)

// SelectsStored reports whether event k of a stored answer passes the filters on the student, the item and the skill. It ignores
// other filters, because a dataset does not have their columns. Each skill may have had a row of its own, so dropping a skill does not
// drop the answer's other skills. Skills with different states are known to have had different rows.
func (m *Mapper) SelectsStored(answer []dataplane.Event, k int) bool {
	e := &answer[k]
	for n := range m.filters {
		f := &m.filters[n]
		var listed bool
		switch {
		case f.field == schema.FieldStudent:
			listed = m.listsStudent(f, e.Student)
		case f.field == schema.FieldItem:
			listed = m.isListed(f, e.Item)
		case f.field != schema.FieldSkill:
			continue
		case f.keep:
			listed = slices.ContainsFunc(answer, func(other dataplane.Event) bool { return other.State == e.State && m.isListed(f, other.Skill) })
		default:
			listed = m.isListed(f, e.Skill)
		}
		if listed != f.keep {
			return false
		}
	}
	return true
}

// listsStudent reports whether a filter lists the student with a masked ID.
func (m *Mapper) listsStudent(f *rowFilter, masked string) bool {
	if f.masked == nil {
		f.masked = map[string]bool{}
		for _, id := range f.listed {
			f.masked[m.mask.Mask(id)] = id != ""
		}
	}
	return f.masked[masked]
}
