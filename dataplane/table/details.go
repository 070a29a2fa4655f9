package table

import (
	"cohort/dataplane"
	"cohort/dataplane/table/schema"
)

// Details holds the fields of a logged attempt that do not come from a mapped column. See dataplane.Attempt.
type Details struct {
	Skills   dataplane.SkillList // replaces the row's skill, unless it is empty
	Options  uint8
	FirstTry bool
}

// DetailedRow is like Row, but adds details to the row's events.
func (r *Reader) DetailedRow(at func() string, v *schema.Values, d Details) error {
	r.details = d
	err := r.Row(at, v)
	r.details = Details{}
	return err
}

// setSkills sets m.skills to the names in a list, without splitting them further.
func (m *Mapper) setSkills(list dataplane.SkillList) {
	m.skills = m.skills[:0]
	for _, name := range list.Names() {
		m.addSkill(name)
	}
}
