package table

import (
	"slices"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// mergeSpellings replaces the item and the skills of a row with their value.Spelling, if data.columns.merge_spellings
// lists the field.
func (m *Mapper) mergeSpellings(v *schema.Values) {
	m.mergeItemSpelling(v)
	if !slices.Contains(m.c.MergeSpellings, settings.MergeSkill) {
		return
	}
	merged := m.skills[:0]
	for _, skill := range m.skills {
		skill = m.spellingOf(skill)
		if skill != "" && !slices.Contains(merged, skill) {
			merged = append(merged, skill)
		}
	}
	m.skills = merged
}

func (m *Mapper) mergeItemSpelling(v *schema.Values) {
	if slices.Contains(m.c.MergeSpellings, settings.MergeItem) {
		v[schema.FieldItem] = m.spellingOf(value.Name(v[schema.FieldItem]))
	}
}

// spellingOf returns value.Spelling(name), or "" if the result is a missing-value marker, as it is for "None.". An
// incremental run would drop such a name when it reads the previous dataset, so a full run must drop it too.
func (m *Mapper) spellingOf(name string) string {
	name = value.Spelling(name)
	if m.IsMissing(name) {
		return ""
	}
	return name
}
