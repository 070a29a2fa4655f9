package decode

import (
	"bytes"
	"slices"
	"strings"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// isGap reports whether a trimmed cell is empty or, from schema.MarkerRules on, another missing value.
func (f *File) isGap(cell string) bool {
	return cell == "" || (!f.Rules.Before(schema.MarkerRules) && value.MissingIn(f.Missing, cell))
}

// skipsAlternative reports whether "a || b" passes over a cell. It does so for the default markers whatever the job lists, because
// all students with the address NA would otherwise become one.
func (f *File) skipsAlternative(cell string) bool { return value.Missing(cell) || f.isGap(cell) }

// isMissingScore is like isGap for a cell of a wide table's question. A response or an answer key may really be "None" or "NaN", so
// of the default markers, only R's applies to it.
func (f *File) isMissingScore(cell string, isResponse bool) bool {
	cell = strings.TrimSpace(cell)
	if isResponse && len(f.Missing) == 0 && cell != "NA" {
		return cell == ""
	}
	return cell == "" || (f.isGap(cell) && !slices.Contains(f.Outcomes, cell))
}

// hasOnlyGaps reports whether a row is blank. R writes NA in each cell of such a row.
func (t *tableDecoder) hasOnlyGaps(row [][]byte) bool {
	if t.file.SingleTable || t.w.s.search != nil { // any text may be the ID of a student to erase
		return isBlank(row)
	}
	for _, cell := range row {
		if !t.file.isGap(string(bytes.TrimSpace(cell))) {
			return false
		}
	}
	return true
}

// clearGaps empties the missing values of an expression's operands, unless the job names their combination as an outcome.
func (e *expression) clearGaps(values []string) {
	f := e.file
	if !slices.ContainsFunc(values, f.isGap) || slices.Contains(f.Outcomes, strings.Join(values, e.separator)) {
		return
	}
	for k, text := range values {
		if f.isGap(text) {
			values[k] = ""
		}
	}
}
