package parquet

import (
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// Type is the type of a column that a Writer writes.
type Type int

// The types of columns.
const (
	Text Type = iota
	Float64
	Int32
	Int64
	Timestamp // Unix milliseconds
	Bool
)

// Field describes a column that a Writer writes.
type Field struct {
	Name     string
	Type     Type
	Required bool // the column has no nulls
	Distinct bool // most values differ, so a dictionary would not help
}

// Writer writes a flat table. The caller adds the same number of values to each column, and then calls Flush or Close.
type Writer struct {
	Columns []Buffer // in the order of the fields
	out     *file.Writer
}

// Buffer holds the values of a column in the current row group. Each Add method adds a null if valid is false.
type Buffer struct {
	texts   []parquet.ByteArray
	floats  []float64
	int32s  []int32
	int64s  []int64
	bools   []bool
	defined []int16 // for each row: 1 if it has a value, otherwise 0
}

// NewWriter returns a writer of a file with the given columns. It does not close w.
func NewWriter(w io.Writer, fields []Field) (*Writer, error) {
	const level = 3 // at this level, the codec that package lake registers reuses one zstd encoder for all pages
	options := []parquet.WriterProperty{
		parquet.WithCompression(compress.Codecs.Zstd), parquet.WithCompressionLevel(level), parquet.WithCreatedBy("cohort"),
	}
	var nodes schema.FieldList
	for _, f := range fields {
		node, err := f.node()
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", f.Name, err)
		}
		nodes = append(nodes, node)
		options = append(options, parquet.WithDictionaryFor(f.Name, !f.Distinct && f.Type != Bool))
	}
	root, err := schema.NewGroupNode("schema", parquet.Repetitions.Repeated, nodes, -1)
	if err != nil {
		return nil, fmt.Errorf("write Parquet: %w", err)
	}
	unclosable := struct{ io.Writer }{w}
	out := file.NewParquetWriter(unclosable, root, file.WithWriterProps(parquet.NewWriterProperties(options...)))
	return &Writer{Columns: make([]Buffer, len(fields)), out: out}, nil
}

func (f Field) node() (schema.Node, error) {
	repetition := parquet.Repetitions.Optional
	if f.Required {
		repetition = parquet.Repetitions.Required
	}
	logical := schema.LogicalType(schema.NoLogicalType{})
	physical := parquet.Types.Int64
	switch f.Type {
	case Text:
		logical = schema.StringLogicalType{}
		physical = parquet.Types.ByteArray
	case Float64:
		physical = parquet.Types.Double
	case Int32:
		physical = parquet.Types.Int32
	case Timestamp:
		logical = schema.NewTimestampLogicalType(true, schema.TimeUnitMillis)
	case Bool:
		physical = parquet.Types.Boolean
	case Int64:
	}
	return schema.NewPrimitiveNodeLogical(f.Name, repetition, logical, physical, -1, -1)
}

func add[T any](b *Buffer, values *[]T, v T, valid bool) {
	if !valid {
		b.defined = append(b.defined, 0)
		return
	}
	b.defined = append(b.defined, 1)
	*values = append(*values, v)
}

// AddText adds a value to a column of type Text.
func (b *Buffer) AddText(s string, valid bool) {
	if n := len(b.texts); n > 0 && string(b.texts[n-1]) == s {
		add(b, &b.texts, b.texts[n-1], valid)
	} else {
		add(b, &b.texts, parquet.ByteArray(s), valid)
	}
}

// AddFloat64 adds a value to a column of type Float64.
func (b *Buffer) AddFloat64(v float64, valid bool) { add(b, &b.floats, v, valid) }

// AddInt32 adds a value to a column of type Int32.
func (b *Buffer) AddInt32(v int32, valid bool) { add(b, &b.int32s, v, valid) }

// AddInt64 adds a value to a column of type Int64 or Timestamp.
func (b *Buffer) AddInt64(v int64, valid bool) { add(b, &b.int64s, v, valid) }

// AddBool adds a value to a column of type Bool.
func (b *Buffer) AddBool(v, valid bool) { add(b, &b.bools, v, valid) }

// flush writes the values as the next column of a row group, and empties the buffer.
func (b *Buffer) flush(group file.SerialRowGroupWriter) error {
	next, err := group.NextColumn()
	switch w := next.(type) {
	case *file.ByteArrayColumnChunkWriter:
		_, err = w.WriteBatch(b.texts, b.defined, nil)
	case *file.Float64ColumnChunkWriter:
		_, err = w.WriteBatch(b.floats, b.defined, nil)
	case *file.Int32ColumnChunkWriter:
		_, err = w.WriteBatch(b.int32s, b.defined, nil)
	case *file.Int64ColumnChunkWriter:
		_, err = w.WriteBatch(b.int64s, b.defined, nil)
	case *file.BooleanColumnChunkWriter:
		_, err = w.WriteBatch(b.bools, b.defined, nil)
	}
	*b = Buffer{b.texts[:0], b.floats[:0], b.int32s[:0], b.int64s[:0], b.bools[:0], b.defined[:0]}
	return err
}

// Buffered returns the number of rows that were added since the last Flush.
func (w *Writer) Buffered() int { return len(w.Columns[0].defined) }

// Flush writes the buffered rows, if there are any, as a row group.
func (w *Writer) Flush() error {
	if w.Buffered() == 0 {
		return nil
	}
	group := w.out.AppendRowGroup()
	for k := range w.Columns {
		if err := w.Columns[k].flush(group); err != nil {
			return fmt.Errorf("write Parquet: %w", err)
		}
	}
	if err := group.Close(); err != nil {
		return fmt.Errorf("write Parquet: %w", err)
	}
	return nil
}

// Close writes the last rows and the footer.
func (w *Writer) Close() error {
	if err := w.Flush(); err != nil {
		return err
	}
	if err := w.out.FlushWithFooter(); err != nil { // the library's Close would hide this error
		return fmt.Errorf("write Parquet: %w", err)
	}
	return nil
}
