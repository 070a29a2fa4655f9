package scores

import (
	"fmt"
	"io"
	"strconv"

	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/compress"
	"github.com/apache/arrow/go/v17/parquet/file"
	"github.com/apache/arrow/go/v17/parquet/schema"
)

// groupRows is the number of rows in a row group, which is in memory until it is written.
const groupRows = 1 << 16

// column is a nullable column, with the values of the current row group in the slice of its physical type.
type column struct {
	name     string
	logical  schema.LogicalType
	physical parquet.Type

	texts   []parquet.ByteArray
	floats  []float64
	numbers []int64
	defined []int16 // for each row: 1 if it has a value, otherwise 0
}

// columns returns the columns of an export.
func columns() []column {
	text := func(name string) column {
		return column{name: name, logical: schema.StringLogicalType{}, physical: parquet.Types.ByteArray}
	}
	plain := func(name string, t parquet.Type) column {
		return column{name: name, logical: schema.NoLogicalType{}, physical: t}
	}
	timestamp := func(name string) column {
		return column{name: name, logical: schema.NewTimestampLogicalType(true, schema.TimeUnitMillis), physical: parquet.Types.Int64}
	}
	return []column{
		text("student"), text("skill"), plain("p", parquet.Types.Double), plain("mastery", parquet.Types.Double), text("mastered"),
		plain("answers", parquet.Types.Int64), text("last_id"), timestamp("last_time"), timestamp("at"), text("model"), plain("version", parquet.Types.Int64),
	}
}

// addRow adds a row and returns defined. If it is true, the caller appends the value.
func (c *column) addRow(defined bool) bool {
	level := int16(0)
	if defined {
		level = 1
	}
	c.defined = append(c.defined, level)
	return defined
}

func (c *column) addText(s string) {
	if !c.addRow(s != "") {
		return
	}
	if n := len(c.texts); n > 0 && string(c.texts[n-1]) == s {
		c.texts = append(c.texts, c.texts[n-1])
	} else {
		c.texts = append(c.texts, parquet.ByteArray(s))
	}
}

// addP adds the float64 that a client of the students' API decodes, which differs from float64(p).
func (c *column) addP(p float32) {
	if c.addRow(p != None) {
		v, _ := strconv.ParseFloat(formatP(p), 64) // formatP returns a valid number
		c.floats = append(c.floats, v)
	}
}

func (c *column) addNumber(n int64) {
	if c.addRow(n != 0) {
		c.numbers = append(c.numbers, n)
	}
}

// flush writes the column as the next column of a row group, and empties it.
func (c *column) flush(group file.SerialRowGroupWriter) error {
	next, err := group.NextColumn()
	switch w := next.(type) {
	case *file.ByteArrayColumnChunkWriter:
		_, err = w.WriteBatch(c.texts, c.defined, nil)
	case *file.Float64ColumnChunkWriter:
		_, err = w.WriteBatch(c.floats, c.defined, nil)
	case *file.Int64ColumnChunkWriter:
		_, err = w.WriteBatch(c.numbers, c.defined, nil)
	}
	c.texts, c.floats, c.numbers, c.defined = c.texts[:0], c.floats[:0], c.numbers[:0], c.defined[:0]
	return err
}

type parquetEncoder struct {
	out     *file.Writer
	columns []column
}

func newParquetEncoder(w io.Writer) (*parquetEncoder, error) {
	e := &parquetEncoder{columns: columns()}
	var fields schema.FieldList
	for _, c := range e.columns {
		f, err := schema.NewPrimitiveNodeLogical(c.name, parquet.Repetitions.Optional, c.logical, c.physical, -1, -1)
		if err != nil {
			return nil, fmt.Errorf("column %s: %w", c.name, err)
		}
		fields = append(fields, f)
	}
	root, err := schema.NewGroupNode("schema", parquet.Repetitions.Repeated, fields, -1)
	if err != nil {
		return nil, fmt.Errorf("write scores: %w", err)
	}
	const level = 3 // package lake has one encoder for all pages of this level
	props := parquet.NewWriterProperties(
		parquet.WithCompression(compress.Codecs.Zstd), parquet.WithCompressionLevel(level), parquet.WithCreatedBy("cohort"),
		parquet.WithDictionaryFor("p", false), parquet.WithDictionaryFor("mastery", false),
		parquet.WithDictionaryFor("last_id", false), parquet.WithDictionaryFor("last_time", false),
	)
	e.out = file.NewParquetWriter(struct{ io.Writer }{w}, root, file.WithWriterProps(props)) // the library would close w if it could
	return e, nil
}

func (e *parquetEncoder) write(h *Header, student string, s *Skill) error {
	c := e.columns
	c[0].addText(student)
	c[1].addText(s.Name)
	c[2].addP(s.P)
	c[3].addP(s.Mastery)
	c[4].addText(s.Mastered)
	c[5].addNumber(s.Answers)
	c[6].addText(s.LastID)
	c[7].addNumber(s.LastTime)
	c[8].addNumber(h.At)
	c[9].addText(h.Model)
	c[10].addNumber(int64(h.Version))
	if len(c[0].defined) < groupRows {
		return nil
	}
	return e.flush()
}

// flush writes the buffered rows as a row group.
func (e *parquetEncoder) flush() error {
	if len(e.columns[0].defined) == 0 {
		return nil
	}
	group := e.out.AppendRowGroup()
	for k := range e.columns {
		if err := e.columns[k].flush(group); err != nil {
			return fmt.Errorf("write scores: %w", err)
		}
	}
	if err := group.Close(); err != nil {
		return fmt.Errorf("write scores: %w", err)
	}
	return nil
}

// close writes the last rows and the footer. The library's Close would hide an error in writing the footer.
func (e *parquetEncoder) close() error {
	if err := e.flush(); err != nil {
		return err
	}
	if err := e.out.FlushWithFooter(); err != nil {
		return fmt.Errorf("write scores: %w", err)
	}
	return nil
}
