package extract

import (
	"fmt"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

// checkSkillLists returns an error if two skill names are the same list in different orders, such as area;angle and
// angle;area, which would count as two skills. The first argument is the name of the file or source, for the error.
func (p plausibility) checkSkillLists(from string, names []string) error {
	if p.masksUnseen || p.s.Columns.SkillSeparator != "" {
		return nil
	}
	separator := listSeparatorOf(names)
	if separator == "" {
		return nil
	}
	return &dataplane.InputError{File: from, Column: p.s.Columns.Skill, Text: fmt.Sprintf(
		"some values are lists of the same skills in another order, such as A%[1]sB and B%[1]sA: set data.columns.skill_separator to %[1]q, "+
			"or to %[2]s if each list is one skill", separator, settings.OneSkill)}
}

// warnOfSkillLists returns a warning if skill names contain a possible list separator, and otherwise "".
func (p plausibility) warnOfSkillLists(names []string) string {
	if p.s.Columns.SkillSeparator != "" {
		return ""
	}
	for _, separator := range []string{";", "|", "~~", ","} {
		if separator == "," && !movesBetween(names, separator) {
			continue // commas are common in ordinary names
		}
		n := 0
		for _, name := range names {
			if strings.Contains(name, separator) {
				n++
			}
		}
		if n > 0 {
			return fmt.Sprintf("%d of %d skills have %q in their names: if they are lists of skills, set data.columns.skill_separator to it", n, len(names), separator)
		}
	}
	return ""
}

// movesBetween splits the names at separator, and reports whether the first element of one name occurs at a later
// position in any name. That suggests that the names are lists.
func movesBetween(names []string, separator string) bool {
	first := map[string]bool{}
	for _, name := range names {
		begin, _, _ := strings.Cut(name, separator)
		first[strings.TrimSpace(begin)] = true
	}
	return slices.ContainsFunc(names, func(name string) bool {
		parts := strings.Split(name, separator)
		return slices.ContainsFunc(parts[1:], func(part string) bool { return first[strings.TrimSpace(part)] })
	})
}

// listSeparatorOf returns a separator under which two names have the same elements in different orders, or "" if there
// is none.
func listSeparatorOf(names []string) string {
	for _, separator := range []string{";", "|", ",", "~~", "&"} {
		seen := map[string]bool{}
		for _, name := range names {
			parts := strings.Split(name, separator)
			if len(parts) < 2 {
				continue
			}
			for k := range parts {
				parts[k] = strings.TrimSpace(parts[k])
			}
			slices.Sort(parts)
			key := strings.Join(parts, separator)
			if seen[key] {
				return separator
			}
			seen[key] = true
		}
	}
	return ""
}
