package decode

import (
	"errors"
	"io"

	"cohort/dataplane/format/excel"
	"cohort/dataplane/table/schema"
)

// searchWorkbook reads the student column of each sheet. It reads titles, and sheets without that column, as text.
func (f *File) searchWorkbook(s *sender, book *excel.Rows) error {
	isFirstTable := true
	for {
		rows := f.newSheetRows(book)
		err := rows.findHeader(f.headerScorer(s.names))
		if err != nil {
			return err
		}
		s.searchSheetRows(rows.above...)
		hasStudents := s.names[schema.FieldStudent] != "" && len(rows.header()) > 0 && f.hasColumns(rows.header(), s.names)
		if hasStudents {
			err = f.decodeSheet(s, rows, isFirstTable)
			isFirstTable = false
		} else {
			err = s.searchSheetText(rows)
		}
		if err != nil {
			return err
		}
		err = book.NextSheet()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return f.fault("%v", err)
		}
	}
}

func (s *sender) searchSheetText(rows *sheetRows) error {
	s.search.Text(rows.sheet.Name())
	s.searchSheetRows(rows.ahead...)
	for s.ctx.Err() == nil {
		row, err := rows.read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		s.searchSheetRows(row)
	}
	return s.ctx.Err()
}

func (s *sender) searchSheetRows(rows ...sheetRow) {
	for _, row := range rows {
		s.searchCells(toBytes(row.cells)...)
	}
}
