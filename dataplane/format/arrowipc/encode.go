package arrowipc

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"cohort/dataplane"
)

// Encoder encodes histories as independently decodable messages of at most dataplane.MaxMessage bytes. A history that
// is too long for one message is split into consecutive pieces, which Join merges again. The encoding is deterministic.
// All histories must have the same optional columns.
//
// An Encoder buffers the histories of only one message at a time. The zero value is ready to use. An Encoder can be
// reused after Finish, but not after an error.
type Encoder struct {
	columns   optionalColumns
	perAnswer int                 // estimated uncompressed size of one answer in bytes
	started   bool                // a history was added since the last Finish
	group     []dataplane.History // histories for the next message
	used      int                 // estimated uncompressed size of group
	messages  [][]byte

	// All messages share one stream writer, because each new writer would allocate megabytes for its compressor.
	stream *ipc.Writer
	out    bytes.Buffer
	schema []byte // the stream's schema frame, which is repeated at the start of every message
}

// Add adds a history. The caller must not modify its slices until Finish returns.
func (c *Encoder) Add(v dataplane.History) error {
	e := optionalColumnsOf(v)
	if !c.started {
		if e != c.columns {
			c.columns = e
			c.stream = nil
		}
		c.started = true
		c.perAnswer = e.answerBytes()
	}
	if err := c.columns.check(&v); err != nil {
		return err
	}
	for {
		fits := (rawLimit - c.used - rowBytes - len(v.Student)) / c.perAnswer
		if fits >= len(v.Skill) {
			break
		}
		if len(c.group) == 0 {
			c.group = append(c.group, e.cutPiece(&v, fits))
		}
		if err := c.endMessage(); err != nil {
			return err
		}
	}
	c.group = append(c.group, v)
	c.used += rowBytes + len(v.Student) + c.perAnswer*len(v.Skill)
	return nil
}

// Finish returns the messages of the histories that were added.
func (c *Encoder) Finish() ([][]byte, error) {
	if len(c.group) > 0 {
		if err := c.endMessage(); err != nil {
			return nil, err
		}
	}
	messages := c.messages
	c.messages = nil
	c.started = false
	return messages, nil
}

// check returns an error unless a history has exactly the optional columns in e, all its columns have the same length,
// and its student ID is not too long.
func (e optionalColumns) check(v *dataplane.History) error {
	if len(v.Skill) != len(v.Correct) {
		return fmt.Errorf("student %s has %d skills, but %d answers", v.Student, len(v.Skill), len(v.Correct))
	}
	if optionalColumnsOf(*v) != e {
		return fmt.Errorf("student %s has different columns from the previous student", v.Student)
	}
	for k, extra := range e.pointers(v) {
		if len(*extra) != len(v.Skill) {
			return fmt.Errorf("student %s: column %s has %d values for %d answers", v.Student, e.names()[k], len(*extra), len(v.Skill))
		}
	}
	if e.item && len(v.Item) != len(v.Skill) {
		return fmt.Errorf("student %s has %d items for %d answers", v.Student, len(v.Item), len(v.Skill))
	}
	for _, times := range e.times(v) {
		if len(*times) != len(v.Skill) {
			return fmt.Errorf("student %s has %d times for %d answers", v.Student, len(*times), len(v.Skill))
		}
	}
	if len(v.Student) > dataplane.MaxStudent {
		return fmt.Errorf("masked student id of %d bytes is too long", len(v.Student))
	}
	return nil
}

// cutPiece removes the first n answers from a history, and returns them.
func (e optionalColumns) cutPiece(v *dataplane.History, n int) dataplane.History {
	piece := dataplane.History{Student: v.Student, Skill: v.Skill[:n], Correct: v.Correct[:n]}
	v.Skill = v.Skill[n:]
	v.Correct = v.Correct[n:]
	cut := e.pointers(&piece)
	for k, rest := range e.pointers(v) {
		*cut[k] = (*rest)[:n]
		*rest = (*rest)[n:]
	}
	if e.item {
		piece.Item = v.Item[:n]
		v.Item = v.Item[n:]
	}
	times := e.times(&piece)
	for k, rest := range e.times(v) {
		*times[k] = (*rest)[:n]
		*rest = (*rest)[n:]
	}
	return piece
}

// endOfStream is the last frame of an Arrow IPC stream. Every frame begins with the same four bytes, followed by the
// length of its header.
const endOfStream = "\xff\xff\xff\xff\x00\x00\x00\x00"

// endMessage encodes c.group as a complete stream: the schema, one record batch and the end marker.
func (c *Encoder) endMessage() error {
	b := array.NewRecordBuilder(memory.DefaultAllocator, schemaOf(c.columns))
	defer b.Release()
	fillBuilder(b, c.group, c.columns)
	rec := b.NewRecord()
	defer rec.Release()
	if c.stream == nil {
		c.stream = ipc.NewWriter(&c.out, ipc.WithSchema(rec.Schema()), ipc.WithZstd(), ipc.WithCompressConcurrency(1))
		c.schema = nil
	}
	c.out.Reset()
	if err := c.stream.Write(rec); err != nil {
		return fmt.Errorf("encode record batch: %w", err)
	}
	if c.schema == nil {
		c.schema = slices.Clone(c.out.Next(len(endOfStream) + int(binary.LittleEndian.Uint32(c.out.Bytes()[4:]))))
	}
	message := slices.Concat(c.schema, c.out.Bytes(), []byte(endOfStream))
	if len(message) > dataplane.MaxMessage {
		return fmt.Errorf("message of %d bytes exceeds the limit of %d", len(message), dataplane.MaxMessage)
	}
	c.messages = append(c.messages, message)
	c.group = c.group[:0]
	c.used = 0
	return nil
}

func fillBuilder(b *array.RecordBuilder, h []dataplane.History, e optionalColumns) {
	answers := 0
	for k := range h {
		answers += len(h[k].Skill)
	}
	for _, column := range b.Fields()[1:] {
		if answers > 0 { // after Resize(0), the builder would write its unused capacity into the message
			column.(*array.ListBuilder).ValueBuilder().Resize(answers)
		}
	}
	student := b.Field(0).(*array.StringBuilder)
	skill := b.Field(1).(*array.ListBuilder)
	correct := b.Field(2).(*array.ListBuilder)
	appendNumbers := func(column *array.ListBuilder, values []int32) {
		column.Append(true)
		column.ValueBuilder().(*array.Int32Builder).AppendValues(values, nil)
	}
	for n := range h {
		v := &h[n]
		student.Append(v.Student)
		appendNumbers(skill, v.Skill)
		correct.Append(true)
		correct.ValueBuilder().(*array.Uint8Builder).AppendValues(v.Correct, nil)
		for k, extra := range e.pointers(v) {
			column := b.Field(3 + k).(*array.ListBuilder)
			column.Append(true)
			column.ValueBuilder().(*array.Uint8Builder).AppendValues(*extra, nil)
		}
		if e.item {
			appendNumbers(b.Field(3+len(e.names())).(*array.ListBuilder), v.Item)
		}
		first := b.Schema().NumFields() - len(e.times(v))
		for k, times := range e.times(v) {
			column := b.Field(first + k).(*array.ListBuilder)
			column.Append(true)
			column.ValueBuilder().(*array.Int64Builder).AppendValues(*times, nil)
		}
	}
}
