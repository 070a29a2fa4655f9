package decode

import (
	"cmp"
	"errors"
	"io"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/format/excel"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/schema"
)

// decodeExcel sends the rows of each sheet of an Excel workbook that has the mapped columns.
func (f *File) decodeExcel(s *sender, c *spooled) error {
	book, err := excel.Open(c, c.size)
	if err != nil {
		return f.fault("%v", err)
	}
	defer book.Close() //nolint:errcheck // read only
	if s.search != nil {
		return f.searchWorkbook(s, book)
	}

	visibility, err := f.checkSingleSheet(book)
	if err != nil {
		return err
	}

	found := 0
	var skipped []string
	for {
		rows := f.newSheetRows(book)
		if err := rows.findHeader(f.headerScorer(s.names)); err != nil {
			return f.textError(rows.number(), err)
		}
		if err := f.checkVisibleStudents(visibility, rows.header(), s.names); err != nil {
			return err
		}
		if f.hasColumns(rows.header(), s.names) {
			found++
			f.noteSheet(c, book.Name())
			if err := f.decodeSheet(s, rows, found == 1); err != nil {
				return err
			}
		} else {
			skipped = append(skipped, book.Name())
		}

		err := book.NextSheet()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return f.fault("%v", err)
		}
	}
	if found == 0 {
		return f.explainSheet(s, c)
	}
	return s.sendForm(describeSkipped("sheet", skipped))
}

// decodeSheet sends the rows of a sheet whose header has been found. The first sheet that is read keeps the file's name,
// and each later sheet is named FILE/SHEET.
func (f *File) decodeSheet(s *sender, rows *sheetRows, isFirst bool) error {
	if f.lacksHeader(rows.header(), s.names) {
		rows.headerRow-- // the sheet has no header, so its first row is data
	}
	sheet := f.withRowsAbove(rows)
	if !isFirst {
		sheet.Name += "/" + rows.sheet.Name()
	}
	return sheet.decodeTable(s, rows, func() string { return "Excel workbook" })
}

// withRowsAbove returns a copy of f that knows the rows above a sheet's header.
func (f *File) withRowsAbove(rows *sheetRows) *File {
	sheet := *f
	for _, row := range rows.above {
		sheet.noteAboveHeader(row.cells)
	}
	return &sheet
}

// explainSheet handles a workbook in which no sheet has the mapped columns. It decodes the sheet that most resembles
// a log to produce the error.
func (f *File) explainSheet(s *sender, c *spooled) error {
	closest, sheets, err := f.closestSheet(c, s.names)
	if err != nil {
		return f.fault("%v", err)
	}
	book, err := excel.Open(c, c.size)
	if err != nil {
		return f.fault("%v", err)
	}
	defer book.Close() //nolint:errcheck // read only
	for range closest {
		if err := book.NextSheet(); err != nil {
			return f.fault("%v", err)
		}
	}

	f.noteSheet(c, book.Name())
	rows := f.newSheetRows(book)
	if err := rows.findHeader(f.headerScorer(s.names)); err != nil {
		return f.textError(rows.number(), err)
	}
	err = f.withRowsAbove(rows).decodeTable(s, rows, func() string { return "" })
	input, isInput := errors.AsType[*dataplane.InputError](err)
	if isInput && len(sheets) > 1 {
		input.Text = schema.EndSentence(input.Text) + " " + describeSheets(book.Name(), sheets)
	}
	return err
}

// hasColumns reports whether a table with this header has the columns of a log. Columns that are named by position
// always match. While Header is reading the file, no columns are mapped, so a student and an answer column must be
// recognisable by their names.
func (f *File) hasColumns(header []string, names [schema.NumFields]string) bool {
	if f.onHeader == nil {
		names = f.ownNames(names)
		return detect.ArePositions(names) || detect.HasNames(header, names)
	}
	c := detect.GuessColumns(f.withPartitions(header))
	return c.Student != "" && c.Correct.Column != ""
}

// sheetRows iterates over the rows of a sheet, starting at the header. A sheet has no fixed width: trailing empty cells
// are omitted, and there may be notes to the right of the table.
type sheetRows struct {
	file         *File
	sheet        *excel.Rows
	ignoreMerges bool       // if set, a merged cell's value appears only in its first row
	ahead        []sheetRow // rows that were read ahead to find the header
	above        []sheetRow // rows above the header
	width        int        // number of columns; 0 until the header is known
	beyond       []string   // the current row's cells to the right of the last column; set only for File.SingleTable
	row          int64
	headerRow    int64 // 1-based number of the header row
}

// newSheetRows returns an iterator over the current sheet of a workbook.
func (f *File) newSheetRows(book *excel.Rows) *sheetRows {
	return &sheetRows{file: f, sheet: book, ignoreMerges: f.Rules.Before(schema.ExportRules)}
}

// sheetRow is a row's own cells, and the merged cells that extend into it from above.
type sheetRow struct {
	cells  []string
	merged []excel.Merged
}

// filled returns the row's cells, with the values of merged ranges filled in. It ignores ranges that begin in or above
// the row with the 1-based number headerRow; 0 ignores none. A range fills only its leftmost column, so a title or
// column name is never repeated sideways. A row with no values of its own stays empty, because it is only a
// continuation of the row above.
func (r sheetRow) filled(headerRow int64) []string {
	if len(r.cells) == 0 || len(r.merged) == 0 {
		return r.cells
	}
	cells := slices.Clone(r.cells)
	for _, m := range r.merged {
		if int64(m.FirstRow) <= headerRow {
			continue
		}
		if missing := m.Column + 1 - len(cells); missing > 0 {
			cells = append(cells, make([]string, missing)...)
		}
		cells[m.Column] = cmp.Or(cells[m.Column], m.Text)
	}
	return cells
}

// read returns the next row of the sheet, which is valid until the next call.
func (r *sheetRows) read() (row sheetRow, err error) {
	row.cells, err = r.sheet.Next()
	if err == nil && !r.ignoreMerges {
		row.merged, err = r.sheet.Merged()
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return row, r.file.fault("%v", err)
	}
	return row, err
}

// findHeader reads the first rows ahead, and chooses the first row with the highest score as the header. It drops the
// rows above the header, so that next returns the header first.
func (r *sheetRows) findHeader(score func(row []string) int) error {
	const headerRows = 20
	bestIndex := 0
	bestScore := -1
	for k := range headerRows {
		row, err := r.read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		r.ahead = append(r.ahead, sheetRow{cells: slices.Clone(row.cells), merged: row.merged})
		if s := score(row.filled(0)); s > bestScore {
			bestIndex = k
			bestScore = s
		}
	}

	r.row = int64(bestIndex)
	r.headerRow = int64(bestIndex) + 1
	r.above = r.ahead[:bestIndex]
	r.ahead = r.ahead[min(bestIndex, len(r.ahead)):]
	if len(r.ahead) > 0 {
		r.ahead[0] = sheetRow{cells: r.ahead[0].filled(0)}
	}
	return nil
}

// header returns the header that findHeader found.
func (r *sheetRows) header() []string {
	if len(r.ahead) == 0 {
		return nil
	}
	return r.ahead[0].cells
}

func toBytes(cells []string) [][]byte {
	row := make([][]byte, len(cells))
	for k, text := range cells {
		row[k] = []byte(text)
	}
	return row
}

func (r *sheetRows) number() int64 { return r.row }

// next implements tableRows. It returns the rows that findHeader read ahead before it reads new rows. Every row is
// padded or cut to the width of the header.
func (r *sheetRows) next() (_ [][]byte, err error) {
	r.row++
	var next sheetRow
	if len(r.ahead) > 0 {
		next = r.ahead[0]
		r.ahead = r.ahead[1:]
	} else {
		next, err = r.read()
		if err != nil {
			return nil, err
		}
	}

	row := toBytes(next.filled(r.headerRow)) // ignore merged ranges that begin in the title or header rows

	if r.width == 0 { // the header determines the width
		r.width = len(row)
	}
	if missing := r.width - len(row); missing > 0 {
		row = append(row, make([][]byte, missing)...)
	}
	if r.file.SingleTable {
		r.beyond = textsOf(row[r.width:])
	}
	return row[:r.width], nil
}
