package lake

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"cohort/dataplane"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// The library's package pqarrow would convert whole Arrow records, but it links Arrow's compute
// kernels and Flight, which take longer to compile than the rest of Arrow together.

// kindBool is the kind of a column of truth values, which only datasets have. They are in Ints, as
// 0 or 1.
const kindBool dataplane.Kind = "bool"

// parquetSchema returns the schema of a file with these columns, none of which can have nulls.
func parquetSchema(columns []TableColumn) (*schema.GroupNode, error) {
	var fields schema.FieldList
	for _, c := range columns {
		var logical schema.LogicalType = schema.NoLogicalType{}
		var physical parquet.Type
		switch c.Type {
		case dataplane.KindText:
			logical, physical = schema.StringLogicalType{}, parquet.Types.ByteArray
		case dataplane.KindInt:
			logical, physical = schema.NewIntLogicalType(64, true), parquet.Types.Int64
		case dataplane.KindFloat:
			physical = parquet.Types.Double
		case kindBool:
			physical = parquet.Types.Boolean
		default:
			return nil, fmt.Errorf("%w: column %s is of type %q", ErrCorrupt, c.Name, c.Type)
		}
		f, err := schema.NewPrimitiveNodeLogical(c.Name, parquet.Repetitions.Required, logical, physical, -1, -1)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		fields = append(fields, f)
	}
	return schema.NewGroupNode("schema", parquet.Repetitions.Repeated, fields, -1)
}

// dictionaryBytes is larger than any dictionary. If the library switched from a dictionary to plain
// values within a column, it would write the page counts of both to the footer in the random order
// of a map, and the same rows would give different bytes each time.
const dictionaryBytes = math.MaxInt32

// zstdLevel is the compression level. It must not change: another level would give other bytes, and
// another dataset ID.
const zstdLevel = 3

// writerProperties returns all settings that affect the bytes of a file. They are fixed, since the hash of a dataset depends on them.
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
	rows, most := t.Rows(), int(props.MaxRowGroupLength())
	for from := 0; from == 0 || from < rows; from += most { // a file without rows has a row group, too
		if err := writeRowGroup(w.AppendRowGroup(), t, from, min(from+most, rows)); err != nil {
			return nil, fmt.Errorf("write Parquet: %w", err)
		}
	}
	if err := w.Close(); err != nil {
		return nil, fmt.Errorf("close Parquet: %w", err)
	}
	return out.Bytes(), nil
}

// writeRowGroup writes the rows from ≤ k < to of a table.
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

// writeTexts writes the texts from ≤ k < to of a column. If the whole column is empty, the library writes no smallest and largest
// value of it. This must stay so, since other bytes would give another hash.
func writeTexts(w *file.ByteArrayColumnChunkWriter, column []string, from, to int) error {
	hasValue := slices.ContainsFunc(column, func(text string) bool { return text != "" })
	for batch := range slices.Chunk(column[from:to], checkRows) {
		if _, err := w.WriteBatch(byteArrays(batch, hasValue), nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// byteArrays returns texts of a column as the library takes them: nil, unless the column has a value.
func byteArrays(texts []string, hasValue bool) []parquet.ByteArray {
	values := make([]parquet.ByteArray, len(texts))
	if hasValue {
		for k, text := range texts {
			values[k] = parquet.ByteArray(text)
		}
	}
	return values
}

// readParquet calls visit with the rows of a Parquet file, up to batch at a time and in the same table. columns
// returns the columns that a file should have, given a function that says whether it has one of a
// name. readParquet returns ErrCorrupt if the file has others, or another number of rows.
func readParquet(data []byte, rows, batch int64, columns func(has func(name string) bool) []TableColumn, visit func(*dataplane.Table) error) (err error) {
	defer func() { // the library and columnReader panic on some malformed files
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: Parquet: %v", ErrCorrupt, p)
		}
	}()
	props := parquet.NewReaderProperties(nil)
	props.BufferedStreamEnabled = true // else each column is copied twice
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
		return fmt.Errorf("%w: columns %v", ErrCorrupt, f.MetaData().Schema)
	}
	for k := range f.NumRowGroups() {
		if err := readRowGroup(f, k, batch, want, visit); err != nil {
			return err
		}
	}
	return nil
}

// readRowGroup calls visit with the rows of row group k.
func readRowGroup(f *file.Reader, k int, batch int64, columns []TableColumn, visit func(*dataplane.Table) error) error {
	readers := make([]columnReader, len(columns))
	for c := range readers {
		pages, err := f.RowGroup(k).GetColumnPageReader(c)
		if err != nil {
			return fmt.Errorf("%w: Parquet: %w", ErrCorrupt, err)
		}
		readers[c] = columnReader{pages: pages, kind: columns[c].Type}
	}
	t := emptyTable(columns)
	for left := f.RowGroup(k).NumRows(); left > 0; left -= batch {
		for c := range readers {
			if err := readers[c].read(int(min(left, batch)), &t.Columns[c]); err != nil {
				return fmt.Errorf("%w: Parquet: column %s: %w", ErrCorrupt, columns[c].Name, err)
			}
		}
		if err := visit(t); err != nil {
			return err
		}
	}
	return nil
}

// checkFooter checks the footer's row counts against the manifest, and the positions of the columns
// against the size of the file. The library would otherwise read, and allocate memory for, as much
// as a damaged footer says.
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
			at, length := chunk.DataPageOffset(), chunk.TotalCompressedSize()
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
