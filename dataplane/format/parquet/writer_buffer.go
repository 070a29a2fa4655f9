package parquet

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/apache/arrow/go/v17/parquet"
	"github.com/apache/arrow/go/v17/parquet/file"

	"cohort/dataplane/support/intern"
)

// Buffer holds the values of a column in the current row group, which become one page. Each Add method adds a null if
// valid is false.
type Buffer struct {
	field         Field
	hasDictionary bool

	rows       int
	levels     RunWriter // the definition levels: 1 for a value, and 0 for a null
	runStart   int       // the first row that levels lacks
	isValueRun bool      // whether the rows from runStart on have values

	plain []byte // the values, without a dictionary
	bools int    // the number of bits in plain, in a column of type Bool

	texts     intern.Texts
	ints      intern.Ints
	indices   []uint32 // each value's index in texts or ints
	indexRuns RunWriter
	lastText  string
	lastInt   int64

	page       []byte
	compressed bytes.Buffer
}

// addRow counts a row, and returns valid.
func (b *Buffer) addRow(valid bool) bool {
	if valid != b.isValueRun {
		b.endRun()
	}
	b.rows++
	return valid
}

// endRun ends a run of values or of nulls, and begins a run of the other kind.
func (b *Buffer) endRun() {
	level := uint32(0)
	if b.isValueRun {
		level = 1
	}
	b.levels.AddRepeated(level, b.rows-b.runStart)
	b.runStart = b.rows
	b.isValueRun = !b.isValueRun
}

// AddText adds a value to a column of type Text.
func (b *Buffer) AddText(s string, valid bool) {
	switch {
	case !b.addRow(valid):
	case !b.hasDictionary:
		b.plain = binary.LittleEndian.AppendUint32(b.plain, uint32(len(s)))
		b.plain = append(b.plain, s...)
	case len(b.indices) > 0 && s == b.lastText:
		b.repeatIndex()
	default:
		index, _ := b.texts.Add(s)
		b.indices = append(b.indices, index)
		b.lastText = s
	}
}

// AddInt64 adds a value to a column of type Int64, Timestamp or TimestampMicros.
func (b *Buffer) AddInt64(v int64, valid bool) {
	switch {
	case !b.addRow(valid):
	case !b.hasDictionary:
		b.plain = binary.LittleEndian.AppendUint64(b.plain, uint64(v))
	case len(b.indices) > 0 && v == b.lastInt:
		b.repeatIndex()
	default:
		b.indices = append(b.indices, b.ints.Add(v))
		b.lastInt = v
	}
}

func (b *Buffer) repeatIndex() { b.indices = append(b.indices, b.indices[len(b.indices)-1]) }

// AddFloat64 adds a value to a column of type Float64.
func (b *Buffer) AddFloat64(v float64, valid bool) {
	if b.addRow(valid) {
		b.plain = binary.LittleEndian.AppendUint64(b.plain, math.Float64bits(v))
	}
}

// AddInt32 adds a value to a column of type Int32.
func (b *Buffer) AddInt32(v int32, valid bool) {
	if b.addRow(valid) {
		b.plain = binary.LittleEndian.AppendUint32(b.plain, uint32(v))
	}
}

// AddBool adds a value to a column of type Bool.
func (b *Buffer) AddBool(v, valid bool) {
	if !b.addRow(valid) {
		return
	}
	if b.bools%8 == 0 {
		b.plain = append(b.plain, 0)
	}
	if v {
		b.plain[b.bools/8] |= 1 << (b.bools % 8)
	}
	b.bools++
}

// flush writes the column's pages, and empties the buffer.
func (b *Buffer) flush(pages file.PageWriter) error {
	defer b.reset()
	b.page = b.appendLevels(b.page[:0])
	encoding := parquet.Encodings.Plain
	usesDictionary := len(b.indices) > 0
	if usesDictionary {
		if _, err := pages.WriteDictionaryPage(b.dictionaryPage()); err != nil {
			return err
		}
		encoding = parquet.Encodings.RLEDict
		b.page = b.appendIndices(b.page)
	} else {
		b.page = append(b.page, b.plain...)
	}

	b.compressed.Reset()
	data := memory.NewBufferBytes(pages.Compress(&b.compressed, b.page))
	page := file.NewDataPageV1(data, int32(b.rows), encoding, parquet.Encodings.RLE, parquet.Encodings.RLE, int32(len(b.page)))
	if _, err := pages.WriteDataPage(page); err != nil {
		return err
	}
	return pages.Close(usesDictionary, false)
}

// appendLevels appends the definition levels and their length. A required column has neither.
func (b *Buffer) appendLevels(page []byte) []byte {
	b.endRun()
	levels := b.levels.Flush(nil, 1)
	if b.field.Required {
		return page
	}
	page = binary.LittleEndian.AppendUint32(page, uint32(len(levels)))
	return append(page, levels...)
}

func (b *Buffer) appendIndices(page []byte) []byte {
	width := max(1, bits.Len(uint(b.countEntries()-1)))
	page = append(page, byte(width))
	b.indexRuns.Add(b.indices)
	return b.indexRuns.Flush(page, width)
}

func (b *Buffer) countEntries() int { return b.texts.Len() + b.ints.Len() }

func (b *Buffer) dictionaryPage() *file.DictionaryPage {
	entries := b.ints.Bytes()
	if b.field.Type == Text {
		entries = b.texts.Bytes()
	}
	return file.NewDictionaryPage(memory.NewBufferBytes(entries), int32(b.countEntries()), parquet.Encodings.Plain)
}

// reset empties the buffer, and keeps its memory.
func (b *Buffer) reset() {
	b.rows = 0
	b.runStart = 0
	b.bools = 0
	b.plain = b.plain[:0]
	b.indices = b.indices[:0]
	b.texts.Reset()
	b.ints.Reset()
}
