package predictions

import (
	"fmt"
	"io"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// parquetEncoder writes a row group for each batch.
type parquetEncoder struct {
	out *file.Writer

	students, items, skills, ids column[parquet.ByteArray, *file.ByteArrayColumnChunkWriter]
	times                        column[int64, *file.Int64ColumnChunkWriter]
	p                            column[float64, *file.Float64ColumnChunkWriter]
	rights, folds                column[int32, *file.Int32ColumnChunkWriter]
}

func newParquetEncoder(w io.Writer) (*parquetEncoder, error) {
	root, err := parquetSchema()
	if err != nil {
		return nil, fmt.Errorf("write predictions: %w", err)
	}
	const level = 3 // package lake has one encoder for all pages of this level
	props := parquet.NewWriterProperties(
		parquet.WithCompression(compress.Codecs.Zstd), parquet.WithCompressionLevel(level), parquet.WithCreatedBy("cohort"),
		parquet.WithDictionaryFor("time", false), parquet.WithDictionaryFor("p", false), parquet.WithDictionaryFor("id", false),
	)
	// The library would close w if it could.
	return &parquetEncoder{out: file.NewParquetWriter(struct{ io.Writer }{w}, root, file.WithWriterProps(props))}, nil
}

func parquetSchema() (*schema.GroupNode, error) {
	var fields schema.FieldList
	for _, c := range []struct {
		name     string
		repeated parquet.Repetition
		logical  schema.LogicalType
		physical parquet.Type
	}{
		{"student", parquet.Repetitions.Required, schema.StringLogicalType{}, parquet.Types.ByteArray},
		{"item", parquet.Repetitions.Optional, schema.StringLogicalType{}, parquet.Types.ByteArray},
		{"skill", parquet.Repetitions.Required, schema.StringLogicalType{}, parquet.Types.ByteArray},
		{"time", parquet.Repetitions.Optional, schema.NewTimestampLogicalType(true, schema.TimeUnitMillis), parquet.Types.Int64},
		{"p", parquet.Repetitions.Required, schema.NoLogicalType{}, parquet.Types.Double},
		{"right", parquet.Repetitions.Required, schema.NoLogicalType{}, parquet.Types.Int32},
		{"fold", parquet.Repetitions.Optional, schema.NoLogicalType{}, parquet.Types.Int32},
		{"id", parquet.Repetitions.Optional, schema.StringLogicalType{}, parquet.Types.ByteArray},
	} {
		f, err := schema.NewPrimitiveNodeLogical(c.name, c.repeated, c.logical, c.physical, -1, -1)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", c.name, err)
		}
		fields = append(fields, f)
	}
	return schema.NewGroupNode("schema", parquet.Repetitions.Repeated, fields, -1)
}

// column has the values of a column that are known, and for each row 1 or 0 for whether it has one. Their memory is used
// for all batches.
type column[T any, W columnWriter[T]] struct {
	values []T
	known  []int16
}

type columnWriter[T any] interface {
	file.ColumnChunkWriter
	WriteBatch(values []T, known, repeated []int16) (int64, error)
}

func (c *column[T, W]) add(value T, known bool) {
	if !known {
		c.known = append(c.known, 0)
		return
	}
	c.values, c.known = append(c.values, value), append(c.known, 1)
}

// write writes the column as the next one of a row group, and empties it.
func (c *column[T, W]) write(group file.SerialRowGroupWriter) error {
	w, err := group.NextColumn()
	if err == nil {
		_, err = w.(W).WriteBatch(c.values, c.known, nil)
	}
	c.values, c.known = c.values[:0], c.known[:0]
	return err
}

func (e *parquetEncoder) write(answers []Answer) error {
	for k := range answers {
		a := &answers[k]
		e.students.add(parquet.ByteArray(a.Student), true)
		e.items.add(parquet.ByteArray(a.Item), a.Item != "")
		e.skills.add(parquet.ByteArray(a.Skill), true)
		e.times.add(a.Time, a.Time != 0)
		e.p.add(a.P(), true)
		right := int32(0)
		if a.Right {
			right = 1
		}
		e.rights.add(right, true)
		e.folds.add(a.Fold, a.Fold != 0)
		e.ids.add(parquet.ByteArray(a.ID), a.ID != "")
	}
	group := e.out.AppendRowGroup()
	for _, write := range []func(file.SerialRowGroupWriter) error{
		e.students.write, e.items.write, e.skills.write, e.times.write, e.p.write, e.rights.write, e.folds.write, e.ids.write,
	} {
		if err := write(group); err != nil {
			return fmt.Errorf("write predictions: %w", err)
		}
	}
	if err := group.Close(); err != nil {
		return fmt.Errorf("write predictions: %w", err)
	}
	return nil
}

// close writes the footer. The library's Close would hide an error of it.
func (e *parquetEncoder) close() error {
	if err := e.out.FlushWithFooter(); err != nil {
		return fmt.Errorf("end predictions: %w", err)
	}
	return nil
}
