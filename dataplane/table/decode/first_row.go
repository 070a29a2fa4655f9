package decode

import (
	"slices"
	"strings"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// The row with the most column names is chosen as the header. If the real header has none of those names, a data row wins
// with a value such as "learner". The functions in this file correct the resulting error. They never affect a file that can be read.

// explainHeader takes the error from binding the mapping to the chosen header. If the table's first row is more likely to
// be the header, it returns the error for that row instead.
func (f *File) explainHeader(chosen []string, names [schema.NumFields]string, err error) error {
	own := f.ownNames(names)
	var required [schema.NumFields]string
	for _, field := range []schema.Field{schema.FieldStudent, schema.FieldSkill, schema.FieldCorrect, schema.FieldTime} {
		required[field] = own[field]
	}
	if detect.HasNames(chosen, required) {
		return err // a job can still run if the error is about the default item column; see schema.IsMissingItem
	}
	if _, likelyErr := f.bindTable(f.likelyHeader(chosen, names), names); likelyErr != nil {
		return likelyErr
	}
	return err
}

// likelyHeader returns the row that an error should list as the file's columns. That is the table's first row if it consists
// of names, unless the chosen row is clearly a header. Titles above the table do not count as rows.
func (f *File) likelyHeader(chosen []string, names [schema.NumFields]string) []string {
	const clearMatches = 3 // a role and an outcome, such as "learner" and "correct", give a data row two matches
	matches := f.headerScorer(names)(chosen) / detect.ColumnScore
	if matches >= clearMatches && !slices.ContainsFunc(chosen, isNumeric) {
		return chosen
	}
	first := slices.IndexFunc(f.aboveHeader, func(row []string) bool { return fillsTable(row, len(chosen)) })
	if first < 0 || !detect.AreNames(f.aboveHeader[first]) {
		return chosen
	}
	return f.aboveHeader[first]
}

// noteLikelyHeader records for Inspect which columns an error should list.
func (f *File) noteLikelyHeader(chosen []string, names [schema.NumFields]string) {
	if f.listed != nil {
		*f.listed = f.withPartitions(f.likelyHeader(chosen, names))
	}
}

// fillsTable reports whether a row spans a table of the given width, and has values in most of its columns.
func fillsTable(row []string, width int) bool {
	filled := 0
	for _, cell := range row {
		if strings.TrimSpace(cell) != "" {
			filled++
		}
	}
	return len(row) >= width && 2*filled > width
}
