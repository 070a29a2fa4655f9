package jobfile

import (
	"slices"
	"strings"
	"unicode"

	"cohort/dataplane/settings"
	"cohort/dataplane/table/schema"
)

const groupsKey = "data.columns.groups"

// checkGroups checks the key data.columns.groups.
func (d *decoder) checkGroups(c Columns) {
	if len(c.Groups) > settings.MaxGroups {
		d.errorAt(groupsKey, "lists %d columns; the maximum is %d", len(c.Groups), settings.MaxGroups)
	}
	for k, name := range c.Groups {
		if strings.TrimSpace(name) == "" {
			d.errorAt(groupsKey, "has an empty column name")
		} else if slices.Contains(c.Groups[:k], name) {
			d.errorAt(groupsKey, "lists %q twice", name)
		}
	}
	if revealsStudent(c) {
		d.errorAt(groupsKey, "must not include the student column %q, because group values are stored unmasked", c.Student)
	}
}

// revealsStudent reports whether the group columns include every column of the student ID. A part of a composite ID, such
// as the school in "school + number", is a valid group.
func revealsStudent(c Columns) bool {
	grouped := comparableNames(strings.Join(schema.OperandNames(c.Groups...), " + "))
	return len(c.Groups) > 0 && slices.ContainsFunc(schema.Alternatives(c.Student), func(student string) bool {
		return !slices.ContainsFunc(comparableNames(student), func(name string) bool { return !slices.Contains(grouped, name) })
	})
}

// comparableNames splits a column expression such as "school + number" into names. It lowercases them and removes
// spaces and punctuation, because a file's header may differ in those respects.
func comparableNames(expression string) []string {
	names := strings.Split(expression, " + ")
	for k, name := range names {
		names[k] = strings.Map(func(r rune) rune {
			if unicode.IsLetter(r) || unicode.IsDigit(r) {
				return unicode.ToLower(r)
			}
			return -1
		}, name)
	}
	return names
}

// checkGroupGate checks that data.columns.groups is set if the job uses the gate group_calibration.
func (d *decoder) checkGroupGate(s *Spec) {
	if s.Gates.GroupCalibration > 0 && len(s.Data.Columns.Groups) == 0 && !s.readsDataset() {
		d.errorAt("gates.group_calibration", "needs %s: name the columns that assign students to groups", groupsKey)
	}
}

// WithoutSkillNames returns a copy of s that does not read the skills' display names. The copy reads the same answers.
func (s DataSpec) WithoutSkillNames() DataSpec {
	if s.Lookup.IsBySkill(s.Columns) {
		s.Lookup = LookupSpec{}
	}
	if name := s.Columns.SkillName; name != s.Columns.Skill && slices.Contains(s.Lookup.Take, name) {
		s.Lookup.Take = slices.DeleteFunc(slices.Clone(s.Lookup.Take), func(taken string) bool { return taken == name })
	}
	s.Columns.SkillName = ""
	return s
}
