package table

import (
	"errors"
	"io"

	"cohort/dataplane/format/excel"
)

// decodeExcel sends the rows of all sheets of an Excel workbook that have the columns.
func (f *File) decodeExcel(s *sender, c *spooled) error {
	book, err := excel.Open(c, c.size)
	if err != nil {
		return f.fault("%v", err)
	}
	defer book.Close() //nolint:errcheck // read only
	found, left := 0, []string{}
	for {
		rows := &sheetRows{sheet: book}
		if err := rows.findHeader(func(row []string) int { return f.scoreHeader(row, s.names) }); err != nil {
			return f.textError(rows.number(), err)
		}
		if f.hasColumns(rows.header(), s.names) {
			sheet := *f
			if found++; found > 1 {
				sheet.Name += "/" + book.Name()
			}
			if err := sheet.decodeTable(s, rows, func() string { return "Excel workbook" }); err != nil {
				return err
			}
		} else {
			left = append(left, book.Name())
		}
		if err := book.NextSheet(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return f.fault("%v", err)
		}
	}
	if found == 0 {
		return f.explainSheet(s, c)
	}
	return s.sendForm(leftOut("sheet", left))
}

// explainSheet returns the error for a workbook of which no sheet has the columns: that of the first.
func (f *File) explainSheet(s *sender, c *spooled) error {
	book, err := excel.Open(c, c.size)
	if err != nil {
		return f.fault("%v", err)
	}
	defer book.Close() //nolint:errcheck // read only
	rows := &sheetRows{sheet: book}
	if err := rows.findHeader(func(row []string) int { return f.scoreHeader(row, s.names) }); err != nil {
		return f.textError(rows.number(), err)
	}
	return f.decodeTable(s, rows, func() string { return "" })
}

// hasColumns reports whether a table with this header has the columns of a log.
func (f *File) hasColumns(header []string, names [NumFields]string) bool {
	if f.header == nil {
		return arePositions(names) || hasNames(header, names)
	}
	c := GuessColumns(header)
	return c.Student != "" && c.Correct.Column != ""
}

// sheetRows are the rows of a sheet from its header on. A sheet has no fixed width: cells that are
// empty at the end of a row are missing, and notes may stand right of the table.
type sheetRows struct {
	sheet *excel.Rows
	ahead [][][]byte // rows that were read to find the header
	width int        // number of columns; 0: the header is not known yet
	row   int64
}

// findHeader reads the first rows, and drops those above the header.
func (r *sheetRows) findHeader(score func(row []string) int) error {
	const headerRows = 20
	best, highest := 0, -1
	for k := range headerRows {
		cells, err := r.sheet.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		r.ahead = append(r.ahead, toBytes(cells))
		if s := score(cells); s > highest {
			best, highest = k, s
		}
	}
	r.row, r.ahead = int64(best), r.ahead[min(best, len(r.ahead)):]
	return nil
}

// header returns the header, which findHeader has found.
func (r *sheetRows) header() []string {
	if len(r.ahead) == 0 {
		return nil
	}
	names := make([]string, len(r.ahead[0]))
	for k, cell := range r.ahead[0] {
		names[k] = string(cell)
	}
	return names
}

func toBytes(cells []string) [][]byte {
	row := make([][]byte, len(cells))
	for k, text := range cells {
		row[k] = []byte(text)
	}
	return row
}

func (r *sheetRows) number() int64 { return r.row }

func (r *sheetRows) next() ([][]byte, error) {
	r.row++
	var row [][]byte
	if len(r.ahead) > 0 {
		row, r.ahead = r.ahead[0], r.ahead[1:]
	} else {
		cells, err := r.sheet.Next()
		if err != nil {
			return nil, err
		}
		row = toBytes(cells)
	}
	if r.width == 0 {
		r.width = len(row)
	}
	if missing := r.width - len(row); missing > 0 {
		row = append(row, make([][]byte, missing)...)
	}
	return row[:r.width], nil
}
