package excel

import (
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Visibility says which parts of a sheet a spreadsheet program does not show. Rows.Next returns hidden rows and columns too.
type Visibility struct {
	Sheet          string // name of the sheet
	IsHidden       bool   // the whole sheet is hidden
	FirstHiddenRow int    // 1-based number of the first hidden row that has a value; 0 if there is none

	hiddenColumns []columnRange
	paddedColumns map[int]bool // by 1-based number
}

// columnRange is an inclusive range of 1-based column numbers.
type columnRange struct{ first, last int }

// HidesColumn reports whether the column with a 0-based index is hidden.
func (v Visibility) HidesColumn(index int) bool {
	return slices.ContainsFunc(v.hiddenColumns, func(c columnRange) bool { return c.first <= index+1 && index+1 <= c.last })
}

// PadsColumn reports whether a number format shows leading zeros in the column with a 0-based index. Rows.Next omits them.
func (v Visibility) PadsColumn(index int) bool { return v.paddedColumns[index+1] }

// Visibility describes every sheet of the workbook that has a value. The visible sheets come first.
func (r *Rows) Visibility() ([]Visibility, error) {
	var all []Visibility
	for k, sheet := range slices.Concat(r.book.sheets, r.book.hiddenSheets) {
		v, hasValue, err := r.book.readVisibility(sheet)
		if err != nil {
			return nil, err
		}
		v.IsHidden = k >= len(r.book.sheets)
		if hasValue {
			all = append(all, v)
		}
	}
	return all, nil
}

// readVisibility reads a sheet up to its first hidden row that has a value.
func (b *workbook) readVisibility(part sheetPart) (v Visibility, hasValue bool, err error) {
	s, err := b.openSheet(part.part)
	if err != nil {
		return v, false, err
	}
	defer s.Close() //nolint:errcheck // read only
	v.Sheet = part.name
	for v.FirstHiddenRow == 0 {
		err := s.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return v, false, err
		}
		hasValue = true
		if s.isRowHidden {
			v.FirstHiddenRow = s.row
		}
	}
	v.hiddenColumns = s.hiddenColumns
	v.paddedColumns = s.paddedColumns
	return v, hasValue, nil
}

// noteColumns records the columns of a <col> element if they are hidden.
func (s *sheet) noteColumns(col xml.StartElement) {
	if !isHidden(col, "width") || len(s.hiddenColumns) == maxColumns {
		return
	}
	first, _ := strconv.Atoi(attribute(col, "min")) //nolint:errcheck // an invalid number gives 0
	last, _ := strconv.Atoi(attribute(col, "max"))  //nolint:errcheck // as above
	s.hiddenColumns = append(s.hiddenColumns, columnRange{first, last})
}

// isHidden reports whether a row or column is hidden, or too small to show a character. Filters and collapsed outlines set
// the same attribute as the Hide command. sizeName is the attribute with the height in points or the width in characters.
func isHidden(e xml.StartElement, sizeName string) bool {
	if hidden := attribute(e, "hidden"); hidden == "1" || hidden == "true" {
		return true
	}
	text := attribute(e, sizeName)
	if text == "" { // most rows have no height, and a failed ParseFloat allocates its error
		return false
	}
	size, err := strconv.ParseFloat(text, 64)
	return err == nil && size < 1
}

// notePadding records a cell's column if the cell is a number that its style shows with leading zeros.
func (s *sheet) notePadding(kind, style, text string, column int) {
	if style == "" || (kind != "" && kind != "n") {
		return
	}
	k, err := strconv.Atoi(style)
	if err != nil || k < 0 || k >= len(s.book.minDigits) || len(text) >= s.book.minDigits[k] {
		return
	}
	if s.paddedColumns == nil {
		s.paddedColumns = map[int]bool{}
	}
	s.paddedColumns[column] = true
}

// countPaddedDigits returns the minimum number of digits that a format such as 000000 shows before the decimal point.
func countPaddedDigits(format string) int {
	positive, _, _ := strings.Cut(literal.ReplaceAllString(format, ""), ";")
	whole, _, _ := strings.Cut(positive, ".")
	return strings.Count(whole, "0")
}
