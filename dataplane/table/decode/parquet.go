package decode

import (
	"context"
	"io"
	"slices"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/format/parquet"
	"cohort/dataplane/table/detect"
	"cohort/dataplane/table/listing"
	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// decodeParquet sends the rows of a Parquet file. It reads only the mapped columns, unless the layout is wide.
func (f *File) decodeParquet(s *sender, content io.ReaderAt, size int64) error {
	p, err := parquet.Open(f.Name, content, size)
	if err != nil {
		return err
	}
	checked := !f.Rules.Before(schema.CheckedRules)
	p.Options = parquet.Options{Typed: !f.Rules.Before(schema.TimeRules), Binary: checked, Checksums: checked}

	header := p.Columns()
	if f.onHeader != nil {
		header = nameSkillList(p)
	}
	if err := f.checkHeader(header, false); err != nil {
		return err
	}
	if err := f.deliverHeader(header); err != nil {
		return err
	}
	if format := f.tableFormat(p); format != "" {
		if err := s.sendBatch(&Batch{TableFormat: format}); err != nil {
			return err
		}
	}

	if schema.IsWide(s.names) {
		return f.decodeTable(s, newParquetRows(p), func() string { return "Parquet" })
	}
	m, err := f.bind(p.Columns(), s.names, func(field schema.Field, name string) ([]int, error) {
		k, err := f.parquetColumn(p, field, name)
		return []int{k}, err
	})
	if err != nil {
		return err
	}
	return f.sendParquetBatches(s, p, m)
}

// sendParquetBatches reads the columns of a mapping, and sends them in batches.
func (f *File) sendParquetBatches(s *sender, p *parquet.File, m *mapping) error {
	var again schema.ColumnScan
	if !f.Rules.Before(schema.ExportRules) { // before schema.ExportRules, numbers such as 20240331 only order the rows, so no rereading is needed
		again = f.ColumnScanner(s.ctx, s.names)
	}
	in := parquetReader{file: p, columns: m.columns}
	first := int64(1)
	for {
		more, err := in.advance()
		if !more {
			return err
		}
		b := s.batch()
		b.File = f.Name
		b.First = first
		b.mapping = m
		b.Again = again
		b.columns, b.N, err = in.read(b.columns, batchRows)
		if err != nil {
			return err
		}
		first += int64(b.N)
		if err := s.sendRows(b); err != nil {
			return err
		}
	}
}

// nameSkillList returns the column names to use for detection. A list column is normally named by the path of its
// elements, which detection does not recognise. If no plain column holds the skills, a list of skills is therefore
// returned under the list's own name. No other field can be a list.
func nameSkillList(p *parquet.File) []string {
	header := p.Columns()
	names := p.Names()
	if detect.GuessColumns(header).Skill != "" {
		return header
	}
	skillList := detect.GuessColumns(names).Skill
	if k := detect.MatchColumn(skillList, names); k >= 0 {
		header[k] = names[k]
	}
	return header
}

// tableFormat returns the table format, such as Iceberg, to which this data file seems to belong, or "".
func (f *File) tableFormat(p *parquet.File) string {
	if p.HasMetadata("iceberg.schema") {
		return listing.Iceberg
	}
	format := listing.FormatOfDataFile(f.Name)
	if format == listing.Iceberg && !p.HasFieldIDs() {
		return "" // the name is a coincidence, because Iceberg writes field IDs
	}
	return format
}

// decodeSpooledParquet sends the rows of a temporary copy of the file. Columns are reread from the same copy.
func (f *File) decodeSpooledParquet(s *sender, c *spooled) error {
	copied := *f
	copied.OpenParts = func(context.Context) (Parts, error) { return sharedParts{c}, nil }
	return copied.decodeParquet(s, c, c.size)
}

// sharedParts is a temporary file that stays open for its other readers.
type sharedParts struct{ *spooled }

// Close implements io.Closer.
func (sharedParts) Close() error { return nil }

// parquetColumn returns the index of the column with the given path. Only the skill column may be a list.
func (f *File) parquetColumn(p *parquet.File, field schema.Field, name string) (int, error) {
	key := f.fieldKeys()[field]
	names := p.Columns()
	k, err := f.findColumn(key, name, names)
	// A list of skills may be mapped by its own name instead of the path of its elements.
	if k < 0 && field == schema.FieldSkill {
		if list := findParquetList(p, name); list >= 0 {
			return list, nil
		}
	}
	isInside := func(path string) bool { return strings.HasPrefix(path, name+".") }
	if k < 0 && slices.ContainsFunc(names, isInside) {
		text := "the column is a nested value, but " + key + " needs a single value. The file has " + strings.Join(names, ", ")
		return 0, &dataplane.InputError{File: f.Name, Column: name, Text: text}
	}
	if err != nil {
		return 0, err
	}
	if depth := p.ListDepth(k); depth > 1 || (depth == 1 && field != schema.FieldSkill) {
		return 0, &dataplane.InputError{File: f.Name, Column: name, Text: "the column is a list, but " + key + " needs a single value"}
	}
	return k, nil
}

// findParquetList returns the index of the column with the elements of the named list, or −1.
func findParquetList(p *parquet.File, name string) int {
	if k := p.FindList(value.Name(name)); k >= 0 {
		return k
	}
	if k := detect.MatchColumn(name, p.Names()); k >= 0 && p.ListDepth(k) == 1 {
		return k
	}
	return -1
}

// parquetReader reads the selected columns from each row group in turn.
type parquetReader struct {
	file      *parquet.File
	columns   []int // indexes of the columns to read; −1 gives an empty column
	group     *parquet.RowGroup
	opened    int   // number of row groups opened so far
	remaining int64 // unread rows in group
}

// advance opens the next row group if the current one is used up, and reports whether there are more rows.
func (r *parquetReader) advance() (more bool, err error) {
	for r.remaining == 0 && r.opened < r.file.RowGroups() {
		r.group, err = r.file.RowGroup(r.opened, r.columns)
		if err != nil {
			return false, err
		}
		r.opened++
		r.remaining = r.group.Rows
	}
	return r.remaining > 0, nil
}

// read returns up to limit rows, column by column. It overwrites the slices in reuse if possible. Call advance first.
func (r *parquetReader) read(reuse [][]string, limit int) (columns [][]string, n int, err error) {
	columns = reuse
	if len(columns) != len(r.columns) {
		columns = make([][]string, len(r.columns))
	}
	n = int(min(r.remaining, int64(limit)))
	r.remaining -= int64(n)
	err = r.group.Read(n, columns)
	return columns, n, err
}

// parquetRows presents a Parquet file as a header and rows, for the layout "wide".
type parquetRows struct {
	in      parquetReader
	columns [][]string // rows that were read ahead, by column
	at, n   int        // index of the next buffered row, and number of buffered rows
	row     int64      // number of the last row returned: 0 for the header, −1 before the header
	cells   [][]byte
}

// newParquetRows returns an iterator over all columns of a Parquet file. A column that holds lists of lists has empty
// cells.
func newParquetRows(p *parquet.File) *parquetRows {
	r := &parquetRows{in: parquetReader{file: p}, row: -1, cells: toBytes(p.Columns())}
	for k := range r.cells {
		if p.ListDepth(k) > 1 {
			k = -1 // lists of lists cannot be read
		}
		r.in.columns = append(r.in.columns, k)
	}
	return r
}

func (r *parquetRows) number() int64 { return r.row }

// refill reads the next rows into r.columns. It returns io.EOF after the last row.
func (r *parquetRows) refill() error {
	const rowsAhead = 256 // small, because there may be thousands of columns
	more, err := r.in.advance()
	if err != nil {
		return err
	}
	if !more {
		return io.EOF
	}
	r.columns, r.n, err = r.in.read(r.columns, rowsAhead)
	if err != nil {
		return err
	}
	r.at = 0
	return nil
}

func (r *parquetRows) next() ([][]byte, error) {
	r.row++
	if r.row == 0 {
		return r.cells, nil // the header
	}
	if r.at == r.n {
		if err := r.refill(); err != nil {
			return nil, err
		}
	}
	for k, column := range r.columns {
		r.cells[k] = r.cells[k][:0]
		if len(column) > 0 { // a column that is not read has no values
			r.cells[k] = append(r.cells[k], column[r.at]...)
		}
	}
	r.at++
	return r.cells, nil
}
