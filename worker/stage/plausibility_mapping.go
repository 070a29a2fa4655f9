package stage

import (
	"fmt"
	"regexp"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/lake"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// checkMapping returns warnings about a dataset that is valid, but makes no sense. Some of the warnings may be empty.
func (i *importer) checkMapping(found table.Findings, events *lake.Events, skills []string) []string {
	if i.fixedColumns {
		return nil
	}
	merged := i.warnOfContradictions(events)
	if merged == "" {
		merged = i.warnOfReusedNumbers(found)
	}
	return []string{i.warnOfUnusedDates(found), merged, i.warnOfBrackets(skills), jobfile.LookupWarning(i.s.File, i.s.Lookup.FileName)}
}

func (i *importer) warnOfUnusedDates(f table.Findings) string {
	if f.UnusedDates == "" {
		return ""
	}
	return fmt.Sprintf("the answers are ordered by %q, which does not hold dates, but the unused column %q does. If it says when the answers "+
		"were given, set --time (data.columns.time) to it. Response times belong in data.columns.elapsed", i.s.Columns.Time, f.UnusedDates)
}

// warnOfContradictions returns a warning if rows that count as one answer have different outcomes. With
// data.columns.updated, the job expects such rows.
func (i *importer) warnOfContradictions(events *lake.Events) string {
	c := i.s.Columns
	found := events.Found()
	rows := found.Contradicting
	if !events.Once && c.ID == "" { // an import reports corrected records in datasetWarnings
		rows += found.Corrected
	}
	switch {
	case rows == 0 || c.Updated != "":
		return ""
	case c.ID != "":
		return fmt.Sprintf("%d rows contradict another row with the same student, item and ID about whether the answer was correct, but count as "+
			"the same answer. If they are separate answers, set data.columns.id to a column that tells them apart", rows)
	}
	return fmt.Sprintf("%d rows contradict another row with the same student, time and item about whether the answer was correct, but count as "+
		"the same answer. If question numbers restart in each set, %s. If the rows are separate attempts, set data.columns.id", rows, i.adviseSet())
}

func (i *importer) warnOfReusedNumbers(f table.Findings) string {
	if !f.ReusedNumbers || f.SharingFiles > 0 {
		return ""
	}
	return fmt.Sprintf("the same question numbers in column %q have different skills, but each number counts as one item. "+
		"If the numbers restart in each set of questions, %s", i.s.Columns.Item, i.adviseSet())
}

func (i *importer) adviseSet() string {
	return fmt.Sprintf("add the column that names the set to --item (data.columns.item), as in '%s + %s'", i.s.Columns.Skill, i.s.Columns.Item)
}

// warnOfBrackets returns a warning if skill names have unbalanced brackets, which suggests that they were cut.
func (i *importer) warnOfBrackets(skills []string) string {
	var cut []string
	for _, name := range skills {
		if !hasBalancedBrackets(name) {
			cut = append(cut, name)
		}
	}
	if len(cut) == 0 {
		return ""
	}
	fix := "check data.columns.skill and the export. If the values are lists, set data.columns.skill_separator"
	if i.s.Columns.SkillSeparator != "" {
		fix = "set data.columns.skill_separator to a text that does not occur inside a name, or to none"
	}
	return fmt.Sprintf("%d of %d skill names have unbalanced brackets, such as %q, so they may be parts of names: %s",
		len(cut), len(skills), schema.ClipValue(cut[0]), fix)
}

// enumerator matches the start of a name such as "a) Fractions".
var enumerator = regexp.MustCompile(`^(\pL|[\d.]+\pL?|[ivxIVX]+)\) `)

// hasBalancedBrackets reports whether every bracket in a name has a partner. The partner may be of another kind, as in
// the interval [0, 1).
func hasBalancedBrackets(name string) bool {
	depth := 0
	for _, r := range name[len(enumerator.FindString(name)):] {
		switch r {
		case '(', '[', '{', '（':
			depth++
		case ')', ']', '}', '）':
			depth--
		}
		if depth < 0 {
			return false
		}
	}
	return depth == 0
}
