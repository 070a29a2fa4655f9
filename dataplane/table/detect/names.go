package detect

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"cohort/dataplane"
	"cohort/dataplane/phrase"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// ArePositions reports whether at least one column is mapped, and all mapped columns are named by numbers. Such numbers
// may be positions in a file without a header.
func ArePositions(names [schema.NumFields]string) bool {
	hasColumn := false
	for _, name := range names {
		if name == "" {
			continue
		}
		for part := range strings.SplitSeq(name, schema.JoinOperator) {
			if _, err := strconv.Atoi(part); err != nil {
				return false
			}
		}
		hasColumn = true
	}
	return hasColumn
}

// HasNames reports whether a row contains every column name that the mapping uses. It ignores virtual columns. For an
// expression with alternatives, one complete alternative is enough.
func HasNames(row []string, names [schema.NumFields]string) bool {
	for _, name := range names {
		if hasAlternative(row, name) {
			continue
		}
		for part := range strings.SplitSeq(name, schema.JoinOperator) {
			if part == "" || schema.IsVirtual(part) {
				continue
			}
			// The whole expression may also be the name of one column.
			if MatchColumn(name, row) < 0 && MatchColumn(part, row) < 0 {
				return false
			}
		}
	}
	return true
}

// ColumnScore is the score of each mapped column in a header. It exceeds the number of fields in any row.
const ColumnScore = 1 << 20

// ScoreHeader scores how likely a row is to be the header. The number of mapped columns in the row counts first, and
// the number of fields breaks ties. A row with all mapped columns scores math.MaxInt, except in a wide table, where
// question columns add to the score too.
func ScoreHeader(row []string, names [schema.NumFields]string) int {
	score := min(len(row), ColumnScore-1)
	hasAllNames := HasNames(row, names)
	if ArePositions(names) && !hasAllNames {
		return score
	}
	isWide := schema.IsWide(names)
	if hasAllNames && !isWide {
		return math.MaxInt // prefer this row even if a later header has more columns
	}
	for _, name := range schema.OperandNames(names[:]...) {
		if MatchColumn(name, row) >= 0 {
			score += ColumnScore
		}
	}
	if isWide && len(FindQuestions(row)) > 0 {
		score += ColumnScore
	}
	return score
}

// addressOrDate matches a cell that begins with an email address or a date.
var addressOrDate = regexp.MustCompile(`^\s*(\S+@\S+\.\w|\d{1,4}[-/.]\d\d?[-/.]\d{2})`)

// AreNames reports whether a first row consists of column names, so that an error may list them. If a file has no
// header, its first row has student data instead. Signs of student data are a number, a date, an email address, an
// empty cell, or an ID with a digit next to an outcome. The first cell may be empty, because pandas and R do not name
// the column of row numbers.
func AreNames(row []string) bool {
	usualNames := 0
	withDigits := 0
	hasOutcome := false
	hasDataCell := false
	for k, cell := range row {
		if addressOrDate.MatchString(cell) {
			return false
		}
		if _, isOutcome := value.Answer(cell); isOutcome {
			hasOutcome = true
		} else if isUsualName(cell) {
			usualNames++
		}
		if strings.ContainsFunc(cell, unicode.IsDigit) {
			withDigits++
		}
		isEmpty := k > 0 && value.Missing(cell)
		startsWithDigit := strings.IndexFunc(LooseName(cell), unicode.IsDigit) == 0
		if isEmpty || startsWithDigit || strings.Contains(cell, "@") {
			hasDataCell = true
		}
	}

	switch {
	// Two usual column names outweigh cells that look like data.
	case usualNames >= 2:
		return true
	case hasDataCell:
		return false
	case usualNames == 1, withDigits == 0:
		return true
	}
	// The digits may belong to names such as Q1, or to IDs such as u17. Accept them if they occur in fewer than half of
	// the cells and no cell is an outcome.
	return !hasOutcome && 2*withDigits < len(row)
}

// isUsualName reports whether a text is one of FieldNames.
func isUsualName(text string) bool {
	loose := LooseName(text)
	for _, names := range FieldNames() {
		if slices.ContainsFunc(names, func(name string) bool { return LooseName(name) == loose }) {
			return true
		}
	}
	return false
}

// MatchColumn returns the index of the column with the given name, or −1. If there is no exact match, it accepts a
// single column that differs only in letter case, spaces or punctuation. For example, R turns "Anon Student Id" into
// Anon.Student.Id.
func MatchColumn(name string, header []string) int {
	name = value.Name(name)
	for k, column := range header {
		if value.Name(column) == name {
			return k
		}
	}

	found := -1
	loose := LooseName(name)
	for k, column := range header {
		if loose == "" || LooseName(column) != loose {
			continue
		}
		if found >= 0 {
			return -1 // ambiguous, so the job file must use the exact name
		}
		found = k
	}
	return found
}

// CountColumns returns how many columns have the given name.
func CountColumns(name string, header []string) int {
	n := 0
	for _, column := range header {
		if value.Name(column) == value.Name(name) {
			n++
		}
	}
	return n
}

// LooseName returns the letters and digits of a name in lower case.
func LooseName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, value.Name(name))
}

// NoColumn returns the error for a missing column. key is the job file key that names the column, and header lists the
// columns that the file has.
func NoColumn(file, key, name string, header []string) error {
	text := phrase.NoColumn.Format(key) + SuggestColumn(key, name, header)
	if hint := WideHint(header); hint != "" {
		text += "; " + hint
	}
	text = schema.EndSentence(text) + schema.OptionalHint(key) + " The file has " + strings.Join(header, ", ")
	return &dataplane.InputError{File: file, Column: name, Text: text}
}
