// Package idtable checks that a table of student IDs is one unbroken block of students. An erasure cannot be undone, so it must
// read neither a second table nor a total as IDs. The rules compare rows with each other, and so work in any language.
package idtable

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cohort/dataplane/table/value"
)

// Advice is the remedy for a rejected table.
const Advice = "save only the intended IDs as a plain list, with one ID per line"

// Row is a row below the header.
type Row struct {
	Number        int64 // 1-based; a missing number stands for an empty row
	Cells         []string
	HasTotalLabel bool // a cell has a well-known label, such as "Total"
}

// entry is a row that has an ID.
type entry struct {
	Row
	id     string
	count  int      // the ID as a number, or 0 if it cannot be a count
	others []string // the other columns of the header, and then all cells beyond the header as one
}

// Check returns an error that names a row, if the table continues after an empty row, a note or another header, or if it has a
// total. column is the 0-based index of the IDs. A single column is a plain list, and always passes.
func Check(header []string, rows []Row, column int) error {
	hasOtherValues := func(row Row) bool { return countValues(row.Cells...) > countValues(row.text(column)) }
	if countValues(header...) <= 1 && !slices.ContainsFunc(rows, hasOtherValues) {
		return nil
	}
	if err := checkNoGap(rows, column); err != nil {
		return err
	}
	entries := listEntries(rows, column, len(header))
	if row := findHeading(entries); row > 0 {
		return fmt.Errorf("row %d may be a note or another header, so the IDs below it may not be meant: %s", row, Advice)
	}
	if row := findTotal(entries); row > 0 {
		return fmt.Errorf("row %d may have a total instead of a student ID: %s", row, Advice)
	}
	return nil
}

func listEntries(rows []Row, column, width int) (entries []entry) {
	for _, row := range rows {
		e := entry{Row: row, id: value.ID(row.text(column))}
		if e.id == "" {
			continue
		}
		if n, err := strconv.ParseInt(e.id, 10, 32); err == nil && e.id[0] >= '1' { // a count has no sign or leading zero
			e.count = int(n)
		}
		for k := range width {
			if k != column {
				e.others = append(e.others, row.text(k))
			}
		}
		beyond := row.Cells[min(width, len(row.Cells)):]
		e.others = append(e.others, value.Name(strings.Join(beyond, " ")))
		entries = append(entries, e)
	}
	return entries
}

// text returns a cell without surrounding spaces, or "" if the row is too short.
func (r Row) text(column int) string {
	if column >= len(r.Cells) {
		return ""
	}
	return value.Name(r.Cells[column])
}

func countValues(cells ...string) (n int) {
	for _, text := range cells {
		if value.Name(text) != "" {
			n++
		}
	}
	return n
}
