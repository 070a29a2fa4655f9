package table

import (
	"cmp"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// rowFilter is a settings.Filter that is bound to a field.
type rowFilter struct {
	column  string
	field   schema.Field
	listed  []string         // the values as the job file spells them
	matched map[string]*bool // for each listed value, normalised by filterValue: whether a row had it
	keep    bool             // keep the listed values instead of dropping them
	merged  bool             // if true, values are compared by value.Spelling, because data.columns.merge_spellings lists the field
	folds   bool             // if true, values without digits are compared regardless of letter case
	// variants has an entry for the foldCase of each listed value whose case matters: an unlisted value that a row had, or "".
	variants map[string]string
	reason   string          // reported for rows that the filter drops
	masked   map[string]bool // see listsStudent
}

// SetFilters sets the filters of data.filter. Call it before the first row. A filter on a mapped column tests the value
// of the mapped field instead of the raw cell, so it also works for skills from a lookup file and for layouts with
// several answers per row.
func (m *Mapper) SetFilters(filters []settings.Filter) {
	m.filters = nil
	for k, s := range filters[:min(len(filters), settings.MaxFilters)] {
		f := rowFilter{
			column:  s.Column,
			field:   schema.Field(slices.Index(m.names[:schema.FieldKey], s.Column)),
			listed:  slices.Concat(s.Keep, s.Drop),
			matched: map[string]*bool{},
			keep:    len(s.Keep) > 0,
			reason:  phrase.Filtered.Format(s.Column),
		}
		if f.field < 0 { // the column is not mapped, so it is read into the filter's own field
			f.field = schema.FieldFilter + schema.Field(k)
			m.names[f.field] = s.Column
			f.folds = !m.Rules.Before(schema.StrictRules)
		}
		f.merged = (f.field == schema.FieldSkill && slices.Contains(m.c.MergeSpellings, settings.MergeSkill)) ||
			(f.field == schema.FieldItem && slices.Contains(m.c.MergeSpellings, settings.MergeItem))
		for _, text := range f.listed {
			f.matched[f.filterValue(text)] = new(false)
			f.watchVariants(text)
		}
		m.filters = append(m.filters, f)
	}
}

// filterValue returns the form in which values are compared. Sources spell the same number or boolean differently.
func (f *rowFilter) filterValue(text string) string {
	text = value.ID(text)
	switch {
	case f.merged:
		return value.Spelling(text)
	case strings.EqualFold(text, "true"), strings.EqualFold(text, "false"):
		return strings.ToLower(text)
	case f.ignoresCaseOf(text):
		return foldCase(text)
	}
	return text
}

// isListed reports whether a filter lists the value of a cell. It also records that the listed value has occurred.
func (m *Mapper) isListed(f *rowFilter, cell string) bool {
	text := f.filterValue(cell)
	matched := f.matched[text]
	// A listed empty string also matches missing-value markers such as NA.
	if matched == nil && f.matched[""] != nil && m.IsMissing(strings.TrimSpace(cell)) {
		matched = f.matched[""]
	}
	if matched != nil {
		*matched = true
	} else if f.variants != nil {
		f.noteVariant(text)
	}
	return matched != nil
}

// filterCells applies the filters on columns other than the skill. It returns the reason for dropping the row, or "".
func (m *Mapper) filterCells(v *schema.Values) (reason string) {
	for k := range m.filters { // run every filter, so that each records its matches
		f := &m.filters[k]
		if f.field == schema.FieldSkill {
			continue
		}
		listed := m.isListed(f, v[f.field])
		if listed == f.keep { // a keep filter drops unlisted values, and a drop filter drops listed values
			continue
		}
		reason = cmp.Or(reason, f.reason)
		if m.HidesFiltered && f.field != schema.FieldStudent && f.field != schema.FieldItem {
			m.event.State = HiddenByOtherColumn
		}
	}
	return reason
}

// filterSkills applies the filters on the skill. It returns the reason for dropping the current row, or "".
func (m *Mapper) filterSkills() (reason string) {
	for k := range m.filters {
		f := &m.filters[k]
		if f.field != schema.FieldSkill {
			continue
		}
		listed := m.hasListedSkill(f)
		if listed != f.keep && reason == "" { // a keep filter drops unlisted skills, and a drop filter drops listed skills
			reason = f.reason
		}
	}
	return reason
}

// hasListedSkill reports whether the filter lists any skill of the current row. A row without skills is tested as the
// empty value. The function does not stop at the first match, because the filter must record all its matches.
func (m *Mapper) hasListedSkill(f *rowFilter) (found bool) {
	if len(m.skills) == 0 {
		return m.isListed(f, "")
	}
	for _, skill := range m.skills {
		if m.isListed(f, skill) {
			found = true
		}
	}
	if m.CombinedSkills && m.details.Skills == "" {
		for skill := range strings.SplitSeq(m.skills[0], dataplane.SkillsBetween) {
			if m.isListed(f, skill) {
				found = true
			}
		}
	}
	return found
}

// UnmatchedFilter describes the values of a filter that occurred in no row.
type UnmatchedFilter struct {
	Column     string
	Field      schema.Field
	Values     []string // in the order of the job file
	MatchedAny bool     // another value of the filter occurred
	// Variants maps some of the Values to an unlisted value that has occurred, and differs only in letter case.
	Variants map[string]string
}

// UnmatchedFilters returns the filters that list a value which occurred in no row.
func (m *Mapper) UnmatchedFilters() (all []UnmatchedFilter) {
	for _, f := range m.filters {
		hasOccurred := func(text string) bool { return *f.matched[f.filterValue(text)] }
		values := slices.DeleteFunc(slices.Clone(f.listed), hasOccurred)
		if len(values) > 0 {
			all = append(all, UnmatchedFilter{
				Column: f.column, Field: f.field, Values: values, MatchedAny: len(values) < len(f.listed), Variants: f.variantsOf(values),
			})
		}
	}
	return all
}
