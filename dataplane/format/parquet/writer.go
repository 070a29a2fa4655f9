package parquet

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/metadata"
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
	Timestamp       // Unix milliseconds
	TimestampMicros // Unix microseconds
	Bool
)

// Field describes a column that a Writer writes.
type Field struct {
	Name     string
	Type     Type
	Required bool // the column has no nulls
	Distinct bool // most values differ, so a dictionary would not help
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
	case TimestampMicros:
		logical = schema.NewTimestampLogicalType(true, schema.TimeUnitMicros)
	case Bool:
		physical = parquet.Types.Boolean
	case Int64:
	}
	return schema.NewPrimitiveNodeLogical(f.Name, repetition, logical, physical, -1, -1)
}

const (
	fileMarker = "PAR1" // begins and ends a file
	zstdLevel  = 3      // at this level, the codec that package lake registers reuses one encoder for all pages
)

// Writer writes a flat table. The caller adds the same number of values to each column, and then calls Flush or Close.
//
// The Arrow library writes the page headers and the footer. Buffer encodes the values, because the library's column
// writers allocate memory for each of them.
type Writer struct {
	Columns []Buffer // in the order of the fields

	out    output
	footer *metadata.FileMetaDataBuilder
	groups int16
}

// output collects a row group before it is sent, and knows its position in the file.
type output struct {
	bytes.Buffer
	to   io.Writer
	sent int64
}

// Tell returns the position of the next byte.
func (o *output) Tell() int64 { return o.sent + int64(o.Len()) }

func (o *output) send() error {
	n, err := o.WriteTo(o.to)
	o.sent += n
	if err != nil {
		return fmt.Errorf("write Parquet: %w", err)
	}
	return nil
}

// NewWriter returns a writer of a file with the given columns. It does not close w.
func NewWriter(w io.Writer, fields []Field) (*Writer, error) {
	writer := &Writer{out: output{to: w}}
	var nodes schema.FieldList
	for _, f := range fields {
		node, err := f.node()
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", f.Name, err)
		}
		nodes = append(nodes, node)
		writer.Columns = append(writer.Columns, Buffer{field: f, hasDictionary: !f.Distinct && (f.Type == Text || f.Type == Int64)})
	}
	// Some readers would count a repeated root as a level, and then expect repetition levels in the pages.
	root, err := schema.NewGroupNode("schema", parquet.Repetitions.Required, nodes, -1)
	if err != nil {
		return nil, fmt.Errorf("write Parquet: %w", err)
	}
	properties := parquet.NewWriterProperties(parquet.WithCompression(compress.Codecs.Zstd), parquet.WithCreatedBy("cohort"))
	writer.footer = metadata.NewFileMetadataBuilder(schema.NewSchema(root), properties, nil)
	writer.out.WriteString(fileMarker)
	return writer, nil
}

// Buffered returns the number of rows that were added since the last Flush.
func (w *Writer) Buffered() int { return w.Columns[0].rows }

// Flush writes the buffered rows, if there are any, as a row group.
func (w *Writer) Flush() error {
	if w.Buffered() == 0 {
		return nil
	}
	if err := w.encodeGroup(); err != nil {
		return fmt.Errorf("write Parquet: %w", err)
	}
	w.groups++
	return w.out.send()
}

func (w *Writer) encodeGroup() error {
	group := w.footer.AppendRowGroup()
	group.SetNumRows(w.Buffered())
	start := w.out.Tell()
	for k := range w.Columns {
		chunk := group.NextColumnChunk()
		pages, err := file.NewPageWriter(&w.out, compress.Codecs.Zstd, zstdLevel, chunk, w.groups, int16(k), memory.DefaultAllocator, false, nil, nil)
		if err != nil {
			return err
		}
		if err := w.Columns[k].flush(pages); err != nil {
			return err
		}
	}
	return group.Finish(w.out.Tell()-start, w.groups)
}

// Close writes the last rows and the footer.
func (w *Writer) Close() error {
	if err := w.Flush(); err != nil {
		return err
	}
	footer, err := w.footer.Finish()
	if err != nil {
		return fmt.Errorf("write Parquet: %w", err)
	}
	size, err := footer.WriteTo(&w.out, nil)
	if err != nil {
		return fmt.Errorf("write Parquet: %w", err)
	}
	w.out.Write(binary.LittleEndian.AppendUint32(nil, uint32(size)))
	w.out.WriteString(fileMarker)
	return w.out.send()
}
