package decode

import (
	"bytes"
	"slices"
	"strings"

	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// Reports often end with rows of averages and totals, which look like additional students.

// summaryReason is the reason reported for skipping a summary row.
const summaryReason = "has averages or totals"

// summaryWord classifies a cell by whether it labels a summary row.
type summaryWord int

const (
	noSummary     summaryWord = iota
	maybeStudent              // either a summary label or a person's name
	surelySummary             // certainly a summary label
)

// summaryWordOf classifies a text by comparing it with the usual labels of summary rows, ignoring letter case.
func summaryWordOf(text string) summaryWord {
	switch strings.ToLower(value.Name(text)) {
	case "average", "overall average", "group average", "class average", "grand total", "points possible", "durchschnitt", "gesamtdurchschnitt", "mittelwert",
		"moyenne", "moyenne générale", "moyenne globale", "promedio", "promedio general", "media generale", "média geral":
		return surelySummary
	case "mean", "median", "total", "totals", "sum", "summe", "gesamt", "insgesamt", "media", "média":
		return maybeStudent
	}
	return noSummary
}

// idForm describes the student ids seen so far.
type idForm struct {
	seen     bool
	hasNames bool // some id looks like a name, because it has neither a digit nor an @
}

// add records a student ID. It overwrites hasNames, so the caller must stop calling it once hasNames is true.
func (s *idForm) add(id []byte) {
	s.seen = true
	s.hasNames = !hasDigitOrAt(id)
}

// hasDigitOrAt reports whether id contains a digit or an @. Personal names and summary labels contain neither.
func hasDigitOrAt(id []byte) bool {
	for _, c := range id {
		if ('0' <= c && c <= '9') || c == '@' {
			return true
		}
	}
	return false
}

// isSummary reports whether a row holds averages or totals instead of an answer. Either the student cell is a label
// such as "Average", or it is missing and another cell is such a label. A label that could also be a person's name, such
// as "Media", counts only if the earlier student IDs do not look like names, or if the row lacks required values. The
// function also records the form of ordinary student IDs in t.students.
func (t *tableDecoder) isSummary(row [][]byte) bool {
	columns := t.places[schema.FieldStudent]
	if len(columns) != 1 {
		return false
	}
	student := row[columns[0]]
	if t.students.seen && startsWithDigit(student) && t.file.Missing == nil { // fast path for numeric IDs
		return false
	}
	student = bytes.TrimSpace(student)
	if t.file.isGap(string(student)) {
		return slices.ContainsFunc(row, func(cell []byte) bool { return classifyCell(cell) != noSummary })
	}
	switch classifyCell(student) {
	case surelySummary:
		return true
	case maybeStudent:
		idsAreNotNames := t.students.seen && !t.students.hasNames
		return idsAreNotNames || t.lacksValue(row)
	case noSummary:
	}
	if !t.students.hasNames {
		t.students.add(student)
	}
	return false
}

// classifyCell classifies a cell. It returns early for cells with digits, which are the majority and are never summary
// labels.
func classifyCell(cell []byte) summaryWord {
	const maxLabelBytes = 32 // including surrounding spaces
	if len(cell) == 0 || len(cell) > maxLabelBytes || hasDigitOrAt(cell) {
		return noSummary
	}
	return summaryWordOf(string(cell))
}

// lacksValue reports whether a row lacks an item, skill, time or response.
func (t *tableDecoder) lacksValue(row [][]byte) bool {
	isEmpty := func(column int) bool { return t.file.isGap(string(bytes.TrimSpace(row[column]))) }
	for _, f := range []schema.Field{schema.FieldItem, schema.FieldSkill, schema.FieldTime} {
		if slices.ContainsFunc(t.places[f], isEmpty) {
			return true
		}
	}
	return slices.ContainsFunc(t.questions, func(q detect.Question) bool { return q.Response > 0 && isEmpty(q.Response) })
}
