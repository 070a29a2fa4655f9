package idtable

import (
	"cmp"
	"fmt"
	"slices"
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

// findHeading returns the number of the first member if it may be a note or a header above further IDs, and otherwise 0.
func (g group) findHeading(isPlainList bool) int64 {
	const entriesPerHeading = 5 // a more common kind of row is a kind of student
	k := g.members[0]
	e := g.entries[k]
	if e.id.isCode() || k == len(g.entries)-1 || len(g.members) > max(2, len(g.entries)/entriesPerHeading) {
		return 0
	}
	id := g.contrast(e, idCell)
	var isHeading bool
	switch {
	case isPlainList: // a list may mix names and codes, so only a name after an empty row is in doubt
		isHeading = id == strong && k > 0 && e.Number > g.entries[k-1].Number+1
	case countValues(e.Cells...) == 1:
		isHeading = id+g.contrastOfOthers(e) > 0
	case id == strong:
		isHeading = g.contrastOfOthers(e) > 0
	default: // the IDs may be names, so only the other cells can tell
		isHeading = !slices.ContainsFunc(e.others, func(c cell) bool { return c.hasDigit }) && g.contrastOfOthers(e) >= strong
	}
	if !isHeading {
		return 0
	}
	return e.Number
}
