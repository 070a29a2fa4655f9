package decode

import (
	"slices"
	"strings"

	"cohort/dataplane/format/csv"
	"cohort/dataplane/format/excel"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/idtable"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
)

// The checks of File.SingleTable.

// copyVisibleCells is the advice for a workbook with hidden data. A CSV file would have the same rows, and no sign that
// they were hidden.
const copyVisibleCells = "copy only the visible cells into a new workbook. Do not save this workbook as CSV, which includes hidden cells"

// checkSingleSheet returns an error unless all values of a workbook are in the visible rows of one sheet.
func (f *File) checkSingleSheet(book *excel.Rows) (sheet excel.Visibility, err error) {
	if !f.SingleTable {
		return sheet, nil
	}
	sheets, err := book.Visibility()
	if err != nil {
		return sheet, f.fault("%v", err)
	}
	for _, sheet = range sheets {
		if sheet.IsHidden {
			return sheet, f.fault("the hidden sheet %q has data, which may not be meant: copy the list into a new workbook", sheet.Sheet)
		}
		if sheet.FirstHiddenRow > 0 {
			return sheet, f.fault("row %d of the sheet %q is hidden or filtered out, so it may not be meant: %s",
				sheet.FirstHiddenRow, sheet.Sheet, copyVisibleCells)
		}
	}
	if len(sheets) > 1 {
		return sheet, f.fault("the sheets %q and %q both have data, and only one may be meant: copy the list into a new workbook",
			sheets[0].Sheet, sheets[1].Sheet)
	}
	hasFilter, err := book.HasFilter()
	if err != nil {
		return sheet, f.fault("%v", err)
	}
	if hasFilter {
		return sheet, f.fault("the workbook stores a filter or a filter view, so only some rows may be meant: %s", copyVisibleCells)
	}
	return sheet, nil
}

// checkVisibleStudents returns an error if the student column of a sheet is hidden, or shows other IDs than it stores.
// sheet is the result of checkSingleSheet.
func (f *File) checkVisibleStudents(sheet excel.Visibility, header []string, names [schema.NumFields]string) error {
	for _, name := range schema.OperandNames(names[schema.FieldStudent]) {
		index := detect.MatchColumn(name, header)
		if index >= 0 && sheet.HidesColumn(index) {
			return f.fault("the column %q of the sheet %q is hidden, so it may not be meant: unhide it and check its IDs", name, sheet.Sheet)
		}
		if index >= 0 && sheet.PadsColumn(index) {
			return f.fault("the column %q of the sheet %q shows leading zeros that its numbers lack: save the IDs as text, "+
				"exactly as your application sends them", name, sheet.Sheet)
		}
	}
	return nil
}

// checkSingleFile returns an error if an archive has several files.
func (f *File) checkSingleFile(selected listing.Selection) error {
	if f.SingleTable && len(selected.Data) > 1 {
		return f.fault("the archive has both %q and %q, and only one may be meant: unpack it and pass one file",
			selected.Data[0], selected.Data[1])
	}
	return nil
}

// hasUnsplitStudent reports whether the student column of a row matches only because MatchColumn ignores a separator. The
// header ";user_id" has two columns, although it also matches user_id if it is split at commas.
func hasUnsplitStudent(row []string, names [schema.NumFields]string) bool {
	name := names[schema.FieldStudent]
	index := detect.MatchColumn(name, row)
	separators := string(csv.Separators())
	return index >= 0 && strings.ContainsAny(row[index], separators) && !strings.ContainsAny(name, separators)
}

func (f *File) noteAboveHeader(row []string) {
	f.aboveHeader = append(f.aboveHeader, row)
}

// checkAboveHeader returns an error if the student column has an ID above the header, as it does after sorting a whole column.
// A title is either several words, or a word without a digit or an @.
func (f *File) checkAboveHeader(header []string, names [schema.NumFields]string) error {
	if !f.SingleTable {
		return nil
	}
	index := detect.MatchColumn(names[schema.FieldStudent], header)
	for _, row := range f.aboveHeader {
		if index < 0 || index >= len(row) {
			continue
		}
		if cell := strings.TrimSpace(row[index]); !strings.Contains(cell, " ") && hasDigitOrAt([]byte(cell)) {
			return f.fault("%q stands above the header %q, so it may be a title or an ID: make the header the first row", cell, header[index])
		}
	}
	return nil
}

// noteBlockRow records a row for checkBlock. It returns an error for an additional header.
func (t *tableDecoder) noteBlockRow(row [][]byte) error {
	if !t.file.SingleTable {
		return nil
	}
	number := t.rows.number()
	cells := textsOf(row)
	switch rows := t.rows.(type) {
	case textRows:
		number += rows.EmptyLines() // as a spreadsheet or an editor counts
	case *sheetRows:
		cells = append(cells, rows.beyond...)
	}
	if t.isHeader(t.fitWidth(row)) {
		return t.file.fault("row %d is another header, so the IDs below it may not be meant: %s", number, idtable.Advice)
	}
	isLabel := func(cell []byte) bool { return classifyCell(cell) != noSummary }
	t.block = append(t.block, idtable.Row{Number: number, Cells: cells, HasTotalLabel: slices.ContainsFunc(row, isLabel)})
	return nil
}

// checkBlock returns an error unless the recorded rows are one unbroken block of students.
func (t *tableDecoder) checkBlock() error {
	columns := t.places[schema.FieldStudent]
	if len(t.block) == 0 || len(columns) != 1 {
		return nil
	}
	if err := idtable.Check(t.header, t.block, columns[0]); err != nil {
		return t.file.fault("%v", err)
	}
	return nil
}
