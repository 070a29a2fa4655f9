package extract

import (
	"fmt"
	"strconv"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
	"cohort/dataplane/table"
	"cohort/dataplane/table/schema"
)

// refuseCaseVariants returns an error if a filter lists a value that the source has only in another letter case. file names the source,
// and the readers are those of findUnmatchedFilters.
func (p plausibility) refuseCaseVariants(file string, read, attempts *table.Reader) error {
	if texts := explainCaseVariants(read, attempts); p.isStrict && len(texts) > 0 {
		return &dataplane.InputError{File: file, Text: texts[0]}
	}
	return nil
}

// hasReadAllForFilters reports whether the rows show which values the job's filters can match. Otherwise a listed value may belong to
// rows that an earlier run has read.
func hasReadAllForFilters(c *config, rows *reading) bool {
	return rows.earlier == nil || (!rows.isIncrement() && rows.earlier.FilterDigest != c.format.FilterDigest)
}

func explainCaseVariants(read, attempts *table.Reader) (texts []string) {
	for _, f := range findUnmatchedFilters(read, attempts) {
		if text := explainCaseVariant(f); text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}

// explainCaseVariant describes a filter's first unmatched value that occurs in another letter case, or returns "".
func explainCaseVariant(f table.UnmatchedFilter) string {
	const advice = " in mapped columns and in values with digits: list the source's spelling, or remove the value"
	for _, listed := range f.Values {
		found := f.Variants[listed]
		switch {
		case found == "":
		case f.Field == schema.FieldStudent: // a message must not name students
			return fmt.Sprintf("data.filter lists a student for column %q whose ID the rows have only in another letter case. %s",
				f.Column, phrase.CaseMatters+advice)
		default:
			return phrase.CaseVariant.Format(strconv.Quote(listed), strconv.Quote(f.Column), strconv.Quote(found)) + advice
		}
	}
	return ""
}
