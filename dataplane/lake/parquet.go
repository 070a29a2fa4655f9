package lake

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/apache/arrow/go/v17/parquet/schema"

	"cohort/dataplane"
)

// The Arrow library's pqarrow package could convert whole Arrow records. It is not used because it imports Arrow's
// compute kernels and Flight, which take longer to compile than the rest of Arrow together.

// kindBool is the kind of a Boolean column, which only datasets have. The values are stored in Ints as 0 or 1.
const kindBool dataplane.Kind = "bool"

// parquetSchema returns the schema of a file with these columns, none of which can have nulls.
func parquetSchema(columns []TableColumn) (*schema.GroupNode, error) {
	var fields schema.FieldList
	for _, c := range columns {
		var logical schema.LogicalType = schema.NoLogicalType{}
		var physical parquet.Type
		switch c.Type {
		case dataplane.KindText:
			logical = schema.StringLogicalType{}
			physical = parquet.Types.ByteArray
		case dataplane.KindInt:
			logical = schema.NewIntLogicalType(64, true)
			physical = parquet.Types.Int64
		case dataplane.KindFloat:
			physical = parquet.Types.Double
		case kindBool:
			physical = parquet.Types.Boolean
		default:
			return nil, fmt.Errorf("%w: column %s has the unknown type %q", ErrCorrupt, c.Name, c.Type)
		}
		f, err := schema.NewPrimitiveNodeLogical(c.Name, parquet.Repetitions.Required, logical, physical, -1, -1)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		fields = append(fields, f)
	}
	return schema.NewGroupNode("schema", parquet.Repetitions.Repeated, fields, -1)
}

// dictionaryBytes is the size limit for a column's dictionary, set so high that the Arrow library never falls back to
// plain encoding. After a fallback, the library would list the two encodings in the footer in random map order, so the
// same rows would produce different files. Parquet stores a page's size as an int32, so the limit cannot be higher.
const dictionaryBytes = math.MaxInt32

// zstdLevel is the compression level.
const zstdLevel = 3

// writerProperties returns all settings that affect the bytes of a file.
func writerProperties(more ...parquet.WriterProperty) *parquet.WriterProperties {
	return parquet.NewWriterProperties(append([]parquet.WriterProperty{
		parquet.WithCompression(compress.Codecs.Zstd), parquet.WithCompressionLevel(zstdLevel), parquet.WithCreatedBy("cohort"),
		parquet.WithDictionaryPageSizeLimit(dictionaryBytes),
	}, more...)...)
}

// writeParquet returns a table as a Parquet file.
func writeParquet(t *dataplane.Table, more ...parquet.WriterProperty) ([]byte, error) {
	root, err := parquetSchema(columnsOf(t))
	if err != nil {
		return nil, err
	}
	props := writerProperties(more...)
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, root, file.WithWriterProps(props), file.WithWriteMetadata(metadata.KeyValueMetadata{}))
	rows := t.Rows()
	maxRows := int(props.MaxRowGroupLength())
	for from := 0; from == 0 || from < rows; from += maxRows { // run at least once, because even a file without rows has a row group
		if err := writeRowGroup(w.AppendRowGroup(), t, from, min(from+maxRows, rows)); err != nil {
			return nil, fmt.Errorf("write Parquet: %w", err)
		}
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("close Parquet: %w", err)
	}
	return out.Bytes(), nil
}

// writeRowGroup writes the rows [from, to) of a table.
func writeRowGroup(g file.SerialRowGroupWriter, t *dataplane.Table, from, to int) error {
	for _, c := range t.Columns {
		w, err := g.NextColumn()
		if err != nil {
			return err
		}
		switch w := w.(type) {
		case *file.ByteArrayColumnChunkWriter:
			err = writeTexts(w, c.Texts, from, to)
		case *file.Int64ColumnChunkWriter:
			_, err = w.WriteBatch(c.Ints[from:to], nil, nil)
		case *file.Float64ColumnChunkWriter:
			_, err = w.WriteBatch(c.Floats[from:to], nil, nil)
		case *file.BooleanColumnChunkWriter:
			values := make([]bool, to-from)
			for k, v := range c.Ints[from:to] {
				values[k] = v != 0
			}
			_, err = w.WriteBatch(values, nil, nil)
		}
		if err != nil {
			return fmt.Errorf("column %s: %w", c.Name, err)
		}
	}
	return g.Close()
}

// writeTexts writes the rows [from, to) of a string column. If all strings of the column are empty, the library writes
// no minimum and maximum statistics. eventFile does the same.
func writeTexts(w *file.ByteArrayColumnChunkWriter, column []string, from, to int) error {
	hasValue := slices.ContainsFunc(column, func(text string) bool { return text != "" })
	for batch := range slices.Chunk(column[from:to], checkRows) {
		if _, err := w.WriteBatch(byteArrays(batch, hasValue), nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// byteArrays converts strings to the library's type. If hasValue is false, all elements are nil.
func byteArrays(texts []string, hasValue bool) []parquet.ByteArray {
	values := make([]parquet.ByteArray, len(texts))
	if hasValue {
		for k, text := range texts {
			values[k] = parquet.ByteArray(text)
		}
	}
	return values
}

// readParquet calls visit with the rows of a Parquet file, in tables of at most batch rows. The table is reused between
// calls. The columns callback must return the expected columns, and can call has to test for optional ones. readParquet
// returns ErrCorrupt if the file has other columns, or if its row count is not rows.
func readParquet(data []byte, rows, batch int64, columns func(has func(name string) bool) []TableColumn, visit func(*dataplane.Table) error) error {
	return eachRowGroup(data, rows, columns, func(readers []columnReader, rows int64) error {
		t := &dataplane.Table{}
		for c := range readers {
			t.Columns = append(t.Columns, dataplane.Column{Name: readers[c].name, Kind: readers[c].kind})
		}
		for ; rows > 0; rows -= batch {
			for c := range readers {
				if err := readers[c].read(int(min(rows, batch)), &t.Columns[c]); err != nil {
					return err
				}
			}
			if err := visit(t); err != nil {
				return err
			}
		}
		return nil
	})
}

// eachRowGroup is like readParquet, but calls visit with the columns and the number of rows of each row group.
func eachRowGroup(data []byte, rows int64, columns func(has func(name string) bool) []TableColumn, visit func([]columnReader, int64) error) (err error) {
	defer func() { // the library and columnReader panic on some malformed files
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: Parquet: %v", ErrCorrupt, p)
		}
	}()
	props := parquet.NewReaderProperties(nil)
	props.BufferedStreamEnabled = true // otherwise each column is copied twice
	f, err := file.NewParquetReader(bytes.NewReader(data), file.WithReadProps(props))
	if err != nil {
		return fmt.Errorf("%w: Parquet: %w", ErrCorrupt, err)
	}
	if err := checkFooter(f, rows, int64(len(data))); err != nil {
		return err
	}
	root := f.MetaData().Schema.Root()
	want := columns(func(name string) bool { return root.FieldIndexByName(name) >= 0 })
	if s, err := parquetSchema(want); err != nil {
		return err
	} else if !s.Equals(root) {
		return fmt.Errorf("%w: the Parquet file has an unexpected schema: %v", ErrCorrupt, f.MetaData().Schema)
	}
	for k := range f.NumRowGroups() {
		readers := make([]columnReader, len(want))
		for c, column := range want {
			pages, err := f.RowGroup(k).GetColumnPageReader(c)
			if err != nil {
				return fmt.Errorf("%w: Parquet: %w", ErrCorrupt, err)
			}
			readers[c] = columnReader{pages: pages, name: column.Name, kind: column.Type}
		}
		if err := visit(readers, f.RowGroup(k).NumRows()); err != nil {
			return err
		}
	}
	return nil
}

// checkFooter checks the footer's row counts against the manifest, and the column offsets against the file size.
// Otherwise a corrupt footer could make the library read and allocate any amount of memory.
func checkFooter(f *file.Reader, rows, size int64) error {
	left := rows
	for k := range f.NumRowGroups() {
		g := f.MetaData().RowGroup(k)
		left -= g.NumRows()
		for c := range g.NumColumns() {
			chunk, err := g.ColumnChunk(c)
			if err != nil {
				return fmt.Errorf("%w: Parquet: %w", ErrCorrupt, err)
			}
			if g.NumRows() < 0 || chunk.NumValues() != g.NumRows() {
				return fmt.Errorf("%w: Parquet: column %d has %d rows, but %d values", ErrCorrupt, c, g.NumRows(), chunk.NumValues())
			}
			at := chunk.DataPageOffset()
			length := chunk.TotalCompressedSize()
			if chunk.HasDictionaryPage() {
				at = min(at, chunk.DictionaryPageOffset())
			}
			if at < 0 || length < 0 || at > size-length {
				return fmt.Errorf("%w: Parquet: column %d lies outside of the file", ErrCorrupt, c)
			}
		}
	}
	if left != 0 || f.NumRows() != rows {
		return fmt.Errorf("%w: Parquet: the file has %d rows, but the manifest lists %d", ErrCorrupt, f.NumRows(), rows)
	}
	return nil
}
