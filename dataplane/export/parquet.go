package export

import (
	"io"
	"math"

	"cohort/dataplane/format/parquet"
)

// groupRows is the number of rows in a row group, which is in memory until it is written.
const groupRows = 1 << 16

type parquetEncoder struct {
	out    *parquet.Writer
	column int // of the next cell
}

func newParquetEncoder(w io.Writer, columns []parquet.Field) (*parquetEncoder, error) {
	out, err := parquet.NewWriter(w, columns)
	return &parquetEncoder{out: out}, err
}

func (e *parquetEncoder) nextColumn() *parquet.Buffer {
	e.column++
	return &e.out.Columns[e.column-1]
}

func (e *parquetEncoder) addText(s string)           { e.nextColumn().AddText(s, s != "") }
func (e *parquetEncoder) addInt(v int64, valid bool) { e.nextColumn().AddInt64(v, valid) }
func (e *parquetEncoder) addFloat(v float64)         { e.nextColumn().AddFloat64(v, !math.IsNaN(v)) }

func (e *parquetEncoder) endRow() error {
	e.column = 0
	if e.out.Buffered() < groupRows {
		return nil
	}
	return e.out.Flush()
}

func (e *parquetEncoder) close() error { return e.out.Close() }
