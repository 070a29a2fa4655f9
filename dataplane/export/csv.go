package export

import (
	"io"
	"math"
	"strconv"
	"time"

	"cohort/dataplane/format/parquet"
	"cohort/dataplane/format/spreadsheet"
)

// csvBufferBytes is the amount of text that is sent at once.
const csvBufferBytes = 256 << 10

type csvEncoder struct {
	out     io.Writer
	columns []csvColumn
	column  int // of the next cell
	text    []byte
}

// csvColumn remembers a column's previous text, because checking it for formulas and quotes costs more than copying it.
type csvColumn struct {
	isTime  bool
	last    string
	escaped []byte
}

func newCSVEncoder(w io.Writer, columns []parquet.Field) *csvEncoder {
	e := &csvEncoder{out: w}
	for _, c := range columns {
		e.columns = append(e.columns, csvColumn{isTime: c.Type == parquet.TimestampMicros})
		e.addText(c.Name)
	}
	e.endLine()
	return e
}

func (e *csvEncoder) addText(s string) {
	c := &e.columns[e.column]
	if s != c.last {
		c.last = s
		c.escaped = spreadsheet.AppendField(c.escaped[:0], s)
	}
	e.text = append(e.text, c.escaped...)
	e.endCell()
}

func (e *csvEncoder) addInt(v int64, valid bool) {
	switch {
	case !valid:
	case e.columns[e.column].isTime:
		e.text = appendTime(e.text, v)
	case v >= 0 && v <= 9:
		e.text = append(e.text, '0'+byte(v))
	default:
		e.text = strconv.AppendInt(e.text, v, 10)
	}
	e.endCell()
}

// appendTime appends a time after 1970, given in Unix microseconds. It always has six decimals, because pandas infers the
// format of a column from its first value. The time package formats such a layout several times more slowly than RFC3339.
func appendTime(text []byte, us int64) []byte {
	const second = 1_000_000
	text = time.UnixMicro(us).UTC().AppendFormat(text, time.RFC3339)
	point := len(text) - len("Z")
	text = strconv.AppendInt(text[:point], second+us%second, 10)
	text[point] = '.' // replaces the leading 1, which has kept the zeros
	return append(text, 'Z')
}

func (e *csvEncoder) addFloat(v float64) {
	if !math.IsNaN(v) {
		e.text = strconv.AppendFloat(e.text, v, 'g', -1, 64)
	}
	e.endCell()
}

func (e *csvEncoder) endCell() {
	e.text = append(e.text, ',')
	e.column++
}

func (e *csvEncoder) endLine() {
	e.text[len(e.text)-1] = '\n' // replaces the last comma
	e.column = 0
}

func (e *csvEncoder) endRow() error {
	e.endLine()
	if len(e.text) < csvBufferBytes {
		return nil
	}
	return e.flush()
}

func (e *csvEncoder) flush() error {
	_, err := e.out.Write(e.text)
	e.text = e.text[:0]
	return err
}

func (e *csvEncoder) close() error { return e.flush() }
