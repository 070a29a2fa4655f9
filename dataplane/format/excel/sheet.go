package excel

import (
	"encoding/xml"
	"io"
	"strconv"
	"strings"
)

const (
	maxRows    = 1 << 20
	maxColumns = 1 << 14
)

// sheet reads the rows of a sheet.
type sheet struct {
	*part
	book  *workbook
	row   int      // 1-based number of the current row
	cells []string // cells of the current row
	done  bool

	isRowHidden   bool // the current row is hidden
	hiddenColumns []columnRange
	paddedColumns map[int]bool // by 1-based number

	merges *merges // nil until Rows.Merged is called
}

func (b *workbook) openSheet(name string) (*sheet, error) {
	p, err := b.open(name, maxRowBytes)
	if err != nil {
		return nil, err
	}
	return &sheet{part: p, book: b}, nil
}

// next reads the next row that has a value. It returns io.EOF after the last row.
func (s *sheet) next() error {
	for !s.done {
		s.input.left = maxRowBytes
		t, err := s.token()
		if err != nil {
			return err
		}
		switch t := t.(type) {
		case xml.StartElement:
			if t.Name.Local == "col" {
				s.noteColumns(t)
			}
			if t.Name.Local != "row" {
				continue
			}
			if err := s.readRow(t); err != nil || len(s.cells) > 0 {
				return err
			}
		case xml.EndElement:
			s.done = t.Name.Local == "sheetData"
			if s.done {
				if err := s.finish(); err != nil {
					return err
				}
			}
		}
	}
	return io.EOF
}

// readRow reads the cells of a row. A row or cell may omit its position if it directly follows the previous one.
func (s *sheet) readRow(row xml.StartElement) error {
	number := s.row + 1
	if at := attribute(row, "r"); at != "" {
		number, _ = strconv.Atoi(at) //nolint:errcheck // an invalid number gives 0, which is rejected below
	}
	if number <= s.row || number > maxRows {
		return corruptf("%s: row %d follows row %d", s.name, number, s.row)
	}
	s.row = number
	s.isRowHidden = isHidden(row, "ht")
	s.cells = s.cells[:0]
	for column := 0; ; {
		t, err := s.token()
		if err != nil {
			return err
		}
		switch t := t.(type) {
		case xml.StartElement:
			if t.Name.Local != "c" {
				continue
			}
			column++
			if attribute(t, "r") != "" {
				column = columnNumber(attribute(t, "r"))
			}
			if err := s.readCell(t, column); err != nil {
				return err
			}
		case xml.EndElement:
			if t.Name.Local == "row" {
				return nil
			}
		}
	}
}

// readCell reads a cell and adds its text to the row, unless it is empty.
func (s *sheet) readCell(cell xml.StartElement, column int) error {
	kind := attribute(cell, "t")
	style := attribute(cell, "s")
	text, err := s.text("c")
	if err != nil || text == "" {
		return err
	}
	if text, err = s.book.cellText(kind, style, text); err != nil || text == "" {
		return err
	}
	if column <= len(s.cells) || column > maxColumns {
		return corruptf("%s: row %d has its cells out of order", s.name, s.row)
	}
	for len(s.cells) < column-1 {
		s.cells = append(s.cells, "")
	}
	s.cells = append(s.cells, text)
	s.notePadding(kind, style, text, column)
	return nil
}

// columnNumber returns the 1-based column number of a cell reference such as AB12.
func columnNumber(cell string) int {
	n := 0
	for _, c := range []byte(strings.ToUpper(cell)) {
		if c < 'A' || c > 'Z' || n > maxColumns {
			break
		}
		n = n*26 + int(c-'A') + 1
	}
	return n
}
