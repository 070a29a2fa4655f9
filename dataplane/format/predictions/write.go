package predictions

import (
	"fmt"
	"io"
	"iter"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// Write writes answers as a stream. The output is deterministic, and is smaller if each student's answers are
// consecutive. The stream has no IDs, so releases below feature level 19 can read it.
func Write(w io.Writer, answers iter.Seq[Answer]) error { return write(w, answers, false) }

// WriteWithIDs is like Write, but also stores each answer's ID.
func WriteWithIDs(w io.Writer, answers iter.Seq[Answer]) error { return write(w, answers, true) }

func write(w io.Writer, answers iter.Seq[Answer], hasIDs bool) error {
	b := newBatch(hasIDs)
	// With dictionary deltas, a batch stores only the dictionary entries that earlier batches have not stored.
	out := ipc.NewWriter(w, ipc.WithSchema(b.schema), ipc.WithZstd(), ipc.WithCompressConcurrency(1), ipc.WithDictionaryDeltas(true))
	for a := range answers {
		b.add(&a)
		if b.logits.Len() == batchRows {
			if err := b.writeTo(out); err != nil {
				return err
			}
		}
	}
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
	if len(n.texts) == 0 || text != n.texts[n.last] { // students and skills come in runs
		n.last = n.numberOf(text)
	}
	n.rows.Append(n.last)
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
