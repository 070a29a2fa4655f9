package table

import "cohort/dataplane/table/schema"

// RejectUnlessFiltered handles a record whose values could be read only in part, such as a login in a topic of answers. If a
// filter excludes the record, it is counted as dropped. Otherwise it is rejected. isKnown reports whether v has a field's true
// value, which is "" for a field that the record lacks.
func (r *Reader) RejectUnlessFiltered(at func() string, fault *schema.Fault, v *schema.Values, isKnown func(schema.Field) bool) error {
	reason := r.filterKnownCells(v, isKnown)
	if reason == "" {
		return r.RejectMalformed(at(), fault)
	}
	r.SkipRow(reason, at)
	return nil
}

// filterKnownCells is like filterCells, but applies only the filters whose values are known.
func (m *Mapper) filterKnownCells(v *schema.Values, isKnown func(schema.Field) bool) (reason string) {
	// Skills are split and looked up only for complete records, so a filter can see only that a record has no skill.
	lacksSkill := m.isGap(v[schema.FieldSkill]) && !m.Lookup.has(m.names[schema.FieldSkill])
	for k := range m.filters {
		f := &m.filters[k]
		if !isKnown(f.field) || (f.field == schema.FieldSkill && !lacksSkill) {
			continue
		}
		if m.isListed(f, v[f.field]) != f.keep && reason == "" {
			reason = f.reason
		}
	}
	return reason
}
