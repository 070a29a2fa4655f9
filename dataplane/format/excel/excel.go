// Package excel reads the rows of an Excel workbook (.xlsx, .xlsm) as strings.
//
// It streams the sheet from the ZIP file, so neither the file nor the sheet is held in memory or
// written to disk. The tests write their workbooks with Excelize.
package excel

import (
	"errors"
	"fmt"
	"io"
)

// Size limits for a workbook. For comparison, a sheet of 1,048,576 rows and 50 columns takes about 3 GiB.
const (
	maxPartBytes = 4 << 30  // unzipped size of one part
	maxBytes     = 8 << 30  // unzipped size of all parts
	maxTextBytes = 1 << 30  // shared strings, which are held in memory
	maxRowBytes  = 64 << 20 // one row
	maxInfoBytes = 64 << 20 // one metadata part, such as the styles
)

var (
	errCorrupt   = errors.New("the Excel workbook is corrupt")
	errEncrypted = errors.New("the Excel workbook is encrypted: save it without a password")
	errLegacyXLS = errors.New("the file is an old .xls workbook: save it as .xlsx or CSV")
	errNotXLSX   = errors.New("the file is not an .xlsx workbook: save it as .xlsx or CSV")
	errTooLarge  = errors.New("the Excel workbook is too large: save it as CSV")
)

// corruptf returns an error that wraps errCorrupt with the given details.
func corruptf(format string, args ...any) error {
	return fmt.Errorf("%w: %w", errCorrupt, fmt.Errorf(format, args...))
}

// Rows reads the rows of a sheet. It starts with the first visible sheet that has a value.
type Rows struct {
	book  *workbook
	left  []sheetPart // the sheets that follow the current sheet
	sheet *sheet      // nil if no visible sheet has a value
	name  string      // name of the current sheet
	at    int         // number of the last row that was returned
}

// Open opens a workbook. Errors from r are wrapped in the errors that Open and Next return.
func Open(r io.ReaderAt, size int64) (*Rows, error) {
	b, err := openWorkbook(r, size)
	if err != nil {
		return nil, err
	}
	rows := &Rows{book: b, left: b.sheets}
	if err := rows.NextSheet(); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return rows, nil
}

// Name returns the name of the sheet.
func (r *Rows) Name() string { return r.name }

// NextSheet advances to the next visible sheet that has a value. It returns io.EOF if there is none.
func (r *Rows) NextSheet() error {
	if err := r.Close(); err != nil {
		return err
	}
	r.sheet = nil
	r.at = 0
	for len(r.left) > 0 {
		next := r.left[0]
		r.left = r.left[1:]
		s, err := r.book.openSheet(next.part)
		if err != nil {
			return err
		}
		if err = s.next(); err == nil {
			r.sheet = s
			r.name = next.name
			return nil
		}
		s.Close() //nolint:errcheck // read only
		if !errors.Is(err, io.EOF) {
			return err
		}
	}
	return io.EOF
}

// Next returns the next row of the sheet, or io.EOF after the last row. The row is valid until the next call.
//
// The text of a cell does not depend on its display format. Values look like 1234.5, TRUE, 2006-01-02 or 2006-01-02
// 15:04:05.999. Each row ends at its last value, so rows differ in length. A row without values is returned as empty.
// Empty rows at the end of the sheet are omitted.
func (r *Rows) Next() ([]string, error) {
	if r.sheet == nil {
		return nil, io.EOF
	}
	if r.at == r.sheet.row {
		if err := r.sheet.next(); err != nil {
			return nil, err
		}
	}
	r.at++
	if r.at < r.sheet.row {
		return nil, nil
	}
	return r.sheet.cells, nil
}

// Close closes the workbook. It does not close the underlying reader.
func (r *Rows) Close() error {
	if r.sheet == nil {
		return nil
	}
	return r.sheet.Close()
}
