package predictions

import (
	"fmt"
	"io"
	"iter"
	"math"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// Piece is one of several consecutive pieces of a stream, which can be written independently. Their concatenation has the bytes
// of the stream in one piece.
type Piece struct {
	Index, Count int
	Answers      int // in the whole stream; not needed if Count is 1
	HasIDs       bool
}

// firstRow returns the row with which piece k begins. Pieces consist of whole record batches.
func (p Piece) firstRow(k int) int {
	if k == p.Count {
		return math.MaxInt
	}
	batches := (p.Answers + batchRows - 1) / batchRows
	return k * batches / p.Count * batchRows
}

// Write writes the piece. answers begins with the first answer of the whole stream, because the dictionaries depend on the
// earlier answers. The output is deterministic, and is smaller if each student's answers are consecutive.
func (p Piece) Write(w io.Writer, answers iter.Seq[Answer]) error {
	first, end := p.firstRow(p.Index), p.firstRow(p.Index+1)
	if first == end {
		return nil
	}
	b := newBatch(p.HasIDs)
	sink := &switchedWriter{io.Discard}
	// With dictionary deltas, a batch stores only the dictionary entries that earlier batches have not stored.
	out := ipc.NewWriter(sink, ipc.WithSchema(b.schema), ipc.WithZstd(), ipc.WithCompressConcurrency(1), ipc.WithDictionaryDeltas(true))
	if first == 0 {
		sink.Writer = w
	}
	rows := 0
	for a := range answers {
		if rows < first {
			b.addNames(&a, rows >= first-batchRows)
		} else {
			b.add(&a)
		}
		rows++
		// The batch before the piece has no rows, and is discarded. It gives the writer the dictionaries that the earlier pieces store.
		if rows >= first && rows%batchRows == 0 {
			if err := b.writeTo(out); err != nil {
				return err
			}
			sink.Writer = w
		}
		if rows == end {
			return nil
		}
	}
	return b.finish(out)
}

// switchedWriter is a writer whose destination can be replaced.
type switchedWriter struct{ io.Writer }

// batch collects the answers of a record batch.
type batch struct {
	schema *arrow.Schema

	students, items, skills *dictionaryBuilder

	times  *array.TimestampBuilder
	logits *array.Float32Builder
	rights *array.BooleanBuilder
	folds  *array.Int32Builder
	ids    *array.StringBuilder // nil if the stream has no IDs
}

func newBatch(hasIDs bool) *batch {
	schema := storedSchema(hasIDs)
	mem := memory.DefaultAllocator
	timeType := schema.Field(columnTime).Type.(*arrow.TimestampType)
	b := &batch{
		schema: schema, students: newDictionaryBuilder(), items: newDictionaryBuilder(), skills: newDictionaryBuilder(),
		times: array.NewTimestampBuilder(mem, timeType), logits: array.NewFloat32Builder(mem),
		rights: array.NewBooleanBuilder(mem), folds: array.NewInt32Builder(mem),
	}
	if hasIDs {
		b.ids = array.NewStringBuilder(mem)
	}
	return b
}

func (b *batch) add(a *Answer) {
	b.students.add(a.Student)
	b.items.add(a.Item)
	b.skills.add(a.Skill)
	if a.Time == 0 {
		b.times.AppendNull()
	} else {
		b.times.Append(arrow.Timestamp(a.Time))
	}
	b.logits.Append(a.Logit)
	b.rights.Append(a.Right)
	if a.Fold == 0 {
		b.folds.AppendNull()
	} else {
		b.folds.Append(a.Fold)
	}
	if b.ids != nil {
		b.ids.Append(a.ID)
	}
}

// addNames adds an answer's names to the dictionaries, without adding a row. Each batch has its own dictionary of students.
func (b *batch) addNames(a *Answer, isInBatch bool) {
	b.items.addName(a.Item)
	b.skills.addName(a.Skill)
	if isInBatch {
		b.students.addName(a.Student)
	}
}

// finish writes the remaining rows and the end of the stream.
func (b *batch) finish(out *ipc.Writer) error {
	if b.logits.Len() > 0 {
		if err := b.writeTo(out); err != nil {
			return err
		}
	}
	if err := out.Close(); err != nil {
		return fmt.Errorf("finish writing predictions: %w", err)
	}
	return nil
}

// writeTo writes the batch and resets it. It keeps the item and skill dictionaries, because those names recur.
func (b *batch) writeTo(out *ipc.Writer) error {
	rows := int64(b.logits.Len())
	columns := []arrow.Array{
		columnStudent: b.students.column(), columnItem: b.items.column(), columnSkill: b.skills.column(),
		columnTime: b.times.NewArray(), columnLogit: b.logits.NewArray(), columnRight: b.rights.NewArray(), columnFold: b.folds.NewArray(),
	}
	if b.ids != nil {
		columns = append(columns, b.ids.NewArray())
	}
	record := array.NewRecord(b.schema, columns, rows)
	b.students = newDictionaryBuilder()
	if err := out.Write(record); err != nil {
		return fmt.Errorf("write predictions: %w", err)
	}
	return nil
}

// dictionaryBuilder builds a dictionary-encoded column.
type dictionaryBuilder struct {
	numbers map[string]int32
	texts   []string // the dictionary: texts[k] is the name with number k
	rows    *array.Int32Builder
	last    int32 // the number in the previous row
}

func newDictionaryBuilder() *dictionaryBuilder {
	return &dictionaryBuilder{numbers: map[string]int32{}, rows: array.NewInt32Builder(memory.DefaultAllocator)}
}

func (n *dictionaryBuilder) add(text string) {
	n.addName(text)
	n.rows.Append(n.last)
}

// addName sets n.last to the number of a text.
func (n *dictionaryBuilder) addName(text string) {
	if len(n.texts) == 0 || text != n.texts[n.last] { // students and skills come in runs
		n.last = n.numberOf(text)
	}
}

// numberOf returns the number of a text, which it adds to the dictionary if necessary.
func (n *dictionaryBuilder) numberOf(text string) int32 {
	k, known := n.numbers[text]
	if !known {
		k = int32(len(n.texts))
		n.numbers[text] = k
		n.texts = append(n.texts, text)
	}
	return k
}

// column returns the rows that were added since the last call.
func (n *dictionaryBuilder) column() arrow.Array {
	texts := array.NewStringBuilder(memory.DefaultAllocator)
	texts.AppendValues(n.texts, nil)
	return array.NewDictionaryArray(nameType(), n.rows.NewArray(), texts.NewArray())
}
