package extract

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/settings"
	"cohort/dataplane/support/reword"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// plausibility has the settings on which the warnings about a dataset depend.
type plausibility struct {
	s            wire.ImportSettings
	masksUnseen  bool // the reading rules precede the check of skill lists
	fixedColumns bool // the source is the attempt log, whose column mapping is fixed and needs no warnings
	isStrict     bool // ambiguous rows are refused; see schema.StrictRules
	isIncrement  bool // only the new rows of a source were read

	constantTime string // see warnOfConstantTime
}

// newPlausibility returns the plausibility of a log that is read in full, with the job's mapping.
func newPlausibility(in input) plausibility {
	return plausibility{s: in.s, masksUnseen: in.masksUnseen, isStrict: !in.parsing.Before(schema.StrictRules) && !in.repeatsRun}
}

// checkPlausibility returns warnings if the column mapping of an import or extraction probably misreads the log. Users
// with the viewer role see the warnings, so they contain no student ID and no file name.
func (p plausibility) checkPlausibility(read *table.Reader, found table.Findings, d writtenDataset) []string {
	m := d.manifest
	unskilled := read.ExplainUnskilled()
	if unskilled != "" {
		unskilled = "rows without a skill were left out: " + reword.Stored(unskilled)
	}
	return slices.DeleteFunc(slices.Concat(
		[]string{
			p.warnOfStudentColumn(found, m.Students, d.found.Answers), p.warnOfStudentCase(found), p.warnOfQuestionNumbers(found),
			unskilled, read.EpochWarning(time.Now()), p.warnOfSkillLists(m.Skills),
			read.TableWarning(), p.warnOfScores(found, read.Stats.Rows),
		},
		p.warnOfSpellings(m.Skills, d.items), warnOfEmptyGroups(read), p.warnOfEmptyDetails(read),
		p.checkMapping(found, d),
	), func(w string) bool { return w == "" })
}

// warnOfEmptyGroups returns a warning for each group column that had no value in the rows that were read.
func warnOfEmptyGroups(read *table.Reader) (warnings []string) {
	if read.Stats.Kept == 0 {
		return nil
	}
	for _, column := range read.EmptyGroups() {
		warnings = append(warnings, fmt.Sprintf("the group column %q has no value in any row that was read: check data.columns.groups", column))
	}
	return warnings
}

// Minimum numbers of answers for a warning about the student column.
const (
	minSingleAnswers = 5  // for the warning that nearly every student has only one answer
	minSoleStudent   = 12 // for the warning that one student has all answers
)

// warnOfStudentColumn returns a warning if the student column does not seem to identify students.
func (p plausibility) warnOfStudentColumn(f table.Findings, students, answers int64) string {
	const fix = "set --student (data.columns.student) to a column that identifies the student"
	column := p.s.Columns.Student
	switch {
	case p.fixedColumns:
	case f.Placeholder != "":
		return fmt.Sprintf("%d answers have a placeholder such as %q in column %q, so different people count as one student: %s, or remove these rows",
			f.PlaceholderRows, f.Placeholder, column, fix)
	case f.CountingFiles > 0:
		return fmt.Sprintf("column %q counts 1, 2, 3 in each of %d files. If it numbers the responses, different people count as one student: %s, "+
			"or to '$file + %[1]s' to keep the files apart", column, f.CountingFiles, fix)
	case students == 1 && answers >= minSoleStudent:
		return fmt.Sprintf("all %d answers belong to one student, because column %q has only one value. If several people answered, %s", answers, column, fix)
	case answers >= minSingleAnswers && float64(students) >= (1-warnAboveFraction)*float64(answers):
		return fmt.Sprintf("%d answers belong to %d students, so there are no histories to learn from. If column %q numbers the responses, %s",
			answers, students, column, fix)
	}
	return ""
}

func (p plausibility) warnOfStudentCase(f table.Findings) string {
	if f.CaseVariants == 0 || p.fixedColumns {
		return ""
	}
	return fmt.Sprintf("%d student IDs in column %q differ from another ID only in letter case, width or a final period, and count as separate students. "+
		"If they are the same people, give them one spelling in the source, such as lower case", f.CaseVariants, p.s.Columns.Student)
}

// warnOfQuestionNumbers returns a warning if several files number their questions in the same way.
func (p plausibility) warnOfQuestionNumbers(f table.Findings) string {
	if f.SharingFiles == 0 {
		return ""
	}
	c := p.s.Columns
	if strings.Contains(c.Item, "$file") {
		return fmt.Sprintf("%d files have the same name and the same question numbers, so $file does not distinguish their questions. If they are "+
			"different quizzes, rename them, or name their directories like quiz=algebra and use the column quiz instead of $file", f.SharingFiles)
	}
	var merged, flags, keys []string
	add := func(field, column string) {
		merged = append(merged, "one "+field)
		keys = append(keys, "data.columns."+field)
		flags = append(flags, fmt.Sprintf("--%s '$file + %s'", field, column))
	}
	if f.Shared == schema.FieldItem {
		add("item", c.Item)
	}
	if f.Shared == schema.FieldSkill || c.Skill == c.Item {
		add("skill", c.Skill)
	}
	return fmt.Sprintf("%d files use the same question numbers, so questions with the same number count as %s. This is correct if the files are "+
		"exports of the same quiz. If they are different quizzes, pass %s (%s)",
		f.SharingFiles, strings.Join(merged, " and "), strings.Join(flags, " "), strings.Join(keys, ", "))
}

// warnOfSpellings returns up to two warnings, for skills and for items, about names that differ only in case,
// punctuation or character width.
func (p plausibility) warnOfSpellings(skills, items []string) (all []string) {
	merge := slices.Clone(p.s.Columns.MergeSpellings)
	for k, field := range []string{settings.MergeSkill, settings.MergeItem} {
		if n, a, b := findSpellings([][]string{skills, items}[k]); n > 0 {
			merge = append(merge, field)
			all = append(all, fmt.Sprintf("%d %s names differ from another only in letter case, punctuation or character width, such as %q and %q, "+
				"and count as separate %[2]ss. To merge them, set data.columns.merge_spellings", n, field, schema.ClipValue(a), schema.ClipValue(b)))
		}
	}
	for k := range all {
		all[k] += ": [" + strings.Join(merge, ", ") + "]"
	}
	return all
}

// findSpellings counts the names that have the same normalized form (value.Spelling) as another name, and returns two
// of them as an example. The result does not depend on the order of the names.
func findSpellings(names []string) (n int, a, b string) {
	// A log may have millions of items. To save memory, groups is keyed by the hash of the normalized form, and has an
	// entry only if some name is not already in that form.
	seed := maphash.MakeSeed()
	groups := map[uint64]int32{}
	hashes := make([]uint64, len(names))
	for k, name := range names {
		spelling := value.Spelling(name)
		hashes[k] = maphash.String(seed, spelling)
		if spelling != name {
			groups[hashes[k]] = 0
		}
	}
	for _, h := range hashes {
		if _, ok := groups[h]; ok {
			groups[h]++
		}
	}
	var example uint64
	for k, name := range names {
		if groups[hashes[k]] > 1 {
			n++
			if n == 1 || name < a {
				a = name
				example = hashes[k]
			}
		}
	}
	for k, name := range names {
		if n > 0 && hashes[k] == example && name != a && (b == "" || name < b) {
			b = name
		}
	}
	return n, a, b
}
