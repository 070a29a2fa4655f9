package idtable

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// checkNoGap returns an error if an ID follows an empty row or a row without an ID. After an empty row, a row with several values
// counts too, because a second table may have its IDs in another column. Empty rows directly below the header separate nothing.
func checkNoGap(rows []Row, column int) error {
	var previous, empty, note int64 // row numbers; 0 if there is none
	for _, row := range rows {
		values := countValues(row.Cells...)
		if values == 0 {
			continue
		}
		if previous > 0 && row.Number > previous+1 {
			empty = cmp.Or(empty, previous+1)
		}
		previous = row.Number
		hasID := row.text(column) != ""
		switch {
		case empty > 0 && (hasID || values > 1):
			return fmt.Errorf("row %d is empty, so row %d may be a total or belong to a second table: %s", empty, row.Number, Advice)
		case note > 0 && hasID:
			return fmt.Errorf("row %d has no student ID, so it may be a note, and the IDs below it may not be meant: %s", note, Advice)
		case !hasID:
			note = cmp.Or(note, row.Number)
		}
	}
	return nil
}

// findHeading returns the number of a row that may be a note or a header above further IDs, or 0. Such a row has only words,
// whereas most rows have a code.
func findHeading(entries []entry) int64 {
	students := slices.DeleteFunc(slices.Clone(entries), hasOnlyWords)
	if 2*len(students) <= len(entries) {
		return 0
	}
	p := newProfile(students)
	idsAreCodes := !slices.ContainsFunc(students, func(e entry) bool { return !isCode(e.id) })
	idsAreNumbers := !slices.ContainsFunc(students, func(e entry) bool { return strings.ContainsFunc(e.id, unicode.IsLetter) })
	for _, e := range entries[:len(entries)-1] {
		if !hasOnlyWords(e) {
			continue
		}
		like, unlike := p.compare(e)
		isAlone := countValues(e.others...) == 0
		if idsAreNumbers || (idsAreCodes && isAlone) || (like == 0 && unlike > 0) {
			return e.Number
		}
	}
	return 0
}

func hasOnlyWords(e entry) bool { return !isCode(e.id) && !slices.ContainsFunc(e.others, isCode) }
