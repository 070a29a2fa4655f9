package extract

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/phrase"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// findUnmatchedFilters returns the filters with values that occurred in no row. attempts is the reader of the attempt log that continues
// a file, or nil.
func findUnmatchedFilters(read, attempts *table.Reader) []table.UnmatchedFilter {
	all := read.UnmatchedFilters()
	if attempts != nil {
		for k := range all {
			all[k] = withoutAttemptMatches(all[k], attempts)
		}
	}
	return all
}

// warnOfUnmatchedFilters returns a warning for each result of findUnmatchedFilters. In JSON and Avro sources, a misspelled column name
// is a likely cause. privacy.HideFilterWarningsInJSON must recognize each warning that quotes values.
func warnOfUnmatchedFilters(read, attempts *table.Reader) (warnings []string) {
	for _, f := range findUnmatchedFilters(read, attempts) {
		if f.MatchedAny {
			f.Values = slices.DeleteFunc(f.Values, func(text string) bool { return text == "" }) // a log need not have missing values
		}
		switch {
		case len(f.Values) == 0:
		case explainCaseVariant(f) != "":
			warnings = append(warnings, explainCaseVariant(f))
		case !f.MatchedAny:
			warnings = append(warnings, fmt.Sprintf("no row has a value that data.filter lists for column %q: check the column and the values", f.Column))
		case f.Field == schema.FieldStudent: // a warning must not name students
			warnings = append(warnings, fmt.Sprintf("no row has %d of the students that data.filter lists for column %q: check their spelling",
				len(f.Values), f.Column))
		default:
			unmatched := phrase.UnmatchedValues.Format(quoteFirst(f.Values), strconv.Quote(f.Column))
			warnings = append(warnings, unmatched+": check the spelling, including upper and lower case")
		}
	}
	return warnings
}

// withoutAttemptMatches removes the values that have matched an attempt.
func withoutAttemptMatches(f table.UnmatchedFilter, attempts *table.Reader) table.UnmatchedFilter {
	if !slices.Contains([]schema.Field{schema.FieldStudent, schema.FieldItem, schema.FieldSkill}, f.Field) {
		return f
	}
	var unmatched []string
	for _, other := range attempts.UnmatchedFilters() {
		if other.Field == f.Field {
			unmatched = append(unmatched, other.Values...)
		}
	}
	before := len(f.Values)
	f.Values = slices.DeleteFunc(f.Values, func(text string) bool { return !slices.Contains(unmatched, text) })
	f.MatchedAny = f.MatchedAny || len(f.Values) < before
	return f
}

// quoteFirst quotes the first few values, and counts the others.
func quoteFirst(values []string) string {
	const shown = 3
	var quoted []string
	for _, text := range values[:min(len(values), shown)] {
		quoted = append(quoted, strconv.Quote(text))
	}
	if len(values) > shown {
		quoted = append(quoted, fmt.Sprintf("%d other values", len(values)-shown))
	}
	return strings.Join(quoted, " or ")
}

// warnOfRowSelection returns warnings about filters that matched no row of a full read. If the source is read in
// increments, it also warns about rows whose effect depends on another increment, such as voided xAPI statements.
func warnOfRowSelection(c *config, rows *reading) (warnings []string) {
	read := rows.reader
	if rows.history != nil {
		return warnOfUnmatchedFilters(rows.history.file, read) // each run reads everything
	}
	if rows.earlier == nil {
		warnings = warnOfUnmatchedFilters(read, nil)
	} else {
		warnings = explainCaseVariants(read, nil)
	}
	if c.source.Kind == "" || c.source.IsReadInFull() {
		return warnings
	}
	if n := read.UnreadVoided(); n > 0 {
		warnings = append(warnings, fmt.Sprintf("%d voided xAPI statements are not among the new rows. If another run reads them, "+
			"they stay in the dataset: %s", n, rereadAdvice))
	}
	if read.HasDroppedAttempts() {
		warnings = append(warnings, "some first attempts are hints or were left out. If an attempt at such a step arrives in another run, "+
			"it counts as the first attempt: "+rereadAdvice)
	}
	if read.HasFilteredRevisions() && rows.isIncrement() {
		warnings = append(warnings, "data.filter dropped records that may revise earlier answers. If an earlier run read these answers, "+
			"they are still in the dataset: "+rereadAdvice)
	}
	return warnings
}
