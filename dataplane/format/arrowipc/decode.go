package arrowipc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"cohort/dataplane"
)

// DecodeHistories decodes one message. It returns ErrFormat if the bytes were not written by an Encoder. It never
// panics, and its memory use is bounded.
func DecodeHistories(message []byte) (h []dataplane.History, err error) {
	defer func() {
		// Arrow's reader panics on corrupt offsets and lengths.
		if p := recover(); p != nil {
			h = nil
			err = fmt.Errorf("%w: %v", ErrFormat, firstLine(p))
		}
	}()
	if len(message) > dataplane.MaxPayload {
		return nil, fmt.Errorf("%w: its size of %d bytes exceeds the limit", ErrFormat, len(message))
	}
	mem := &boundedAllocator{Allocator: memory.DefaultAllocator, left: decodeLimit}
	in, err := newFrames(message)
	if err != nil {
		return nil, err
	}
	r, err := ipc.NewReaderFromMessageReader(in, ipc.WithAllocator(mem))
	if err != nil {
		return nil, fmt.Errorf("%w: %s", ErrFormat, firstLine(err))
	}
	defer r.Release()
	for r.Next() {
		more, err := readRows(r.Record())
		if err != nil {
			return nil, err
		}
		h = append(h, more...)
	}
	if r.Err() != nil {
		return nil, fmt.Errorf("%w: %s", ErrFormat, firstLine(r.Err()))
	}
	return h, nil
}

// firstLine returns the first line of an error message. Errors recovered from Arrow's panics include a stack trace.
func firstLine(v any) string {
	line, _, _ := strings.Cut(fmt.Sprint(v), "\n")
	return line
}

// readRows returns the histories in a record batch. They do not share memory with the batch.
func readRows(rec arrow.Record) ([]dataplane.History, error) {
	student, ok := rec.Column(0).(*array.String)
	if !ok || student.NullN() > 0 {
		return nil, fmt.Errorf("%w: the student column has the wrong type or contains nulls", ErrFormat)
	}
	h := make([]dataplane.History, rec.NumRows())
	for i := range h {
		h[i].Student = strings.Clone(student.Value(i))
	}
	for c, field := range rec.Schema().Fields()[1:] {
		list, ok := rec.Column(1 + c).(*array.List)
		if !ok || list.NullN()+list.ListValues().NullN() > 0 {
			return nil, fmt.Errorf("%w: column %s is not a list or contains nulls", ErrFormat, field.Name)
		}
		for i := range h {
			from, to := list.ValueOffsets(i)
			setColumn(&h[i], field.Name, list.ListValues(), from, to)
		}
	}
	for _, v := range h {
		if err := checkHistory(v); err != nil {
			return nil, err
		}
	}
	return h, nil
}

// setColumn sets the named column of a history to a copy of values[from:to].
func setColumn(h *dataplane.History, name string, values arrow.Array, from, to int64) {
	switch name {
	case "skill":
		h.Skill = slices.Clone(values.(*array.Int32).Int32Values()[from:to])
	case "item":
		h.Item = slices.Clone(values.(*array.Int32).Int32Values()[from:to])
	case "answered":
		h.Answered = slices.Clone(values.(*array.Int64).Int64Values()[from:to])
	case "asked":
		h.Asked = slices.Clone(values.(*array.Int64).Int64Values()[from:to])
	case "correct":
		h.Correct = slices.Clone(values.(*array.Uint8).Uint8Values()[from:to])
	case "level":
		h.Level = slices.Clone(values.(*array.Uint8).Uint8Values()[from:to])
	case "pace":
		h.Pace = slices.Clone(values.(*array.Uint8).Uint8Values()[from:to])
	case "again":
		h.Again = slices.Clone(values.(*array.Uint8).Uint8Values()[from:to])
	case "first_try":
		h.FirstTry = slices.Clone(values.(*array.Uint8).Uint8Values()[from:to])
	case "together":
		h.Together = slices.Clone(values.(*array.Uint8).Uint8Values()[from:to])
	}
}

// checkHistory checks that a history's columns are of equal length and their values in range.
func checkHistory(h dataplane.History) error {
	e := optionalColumnsOf(h)
	for _, column := range append(e.pointers(&h), &h.Correct) {
		if len(*column) != len(h.Skill) {
			return fmt.Errorf("%w: a history has %d skills, but %d answers", ErrFormat, len(h.Skill), len(*column))
		}
	}
	if e.item && len(h.Item) != len(h.Skill) {
		return fmt.Errorf("%w: a history has %d skills, but %d items", ErrFormat, len(h.Skill), len(h.Item))
	}
	for _, times := range e.times(&h) {
		if len(*times) != len(h.Skill) {
			return fmt.Errorf("%w: a history has %d skills, but %d times", ErrFormat, len(h.Skill), len(*times))
		}
	}
	if slices.ContainsFunc(h.Item, func(item int32) bool { return item < 0 }) {
		return fmt.Errorf("%w: an item number is negative", ErrFormat)
	}
	for i, s := range h.Skill {
		if s < 0 || h.Correct[i] > 1 {
			return fmt.Errorf("%w: skill number %d is negative, or correctness value %d is not 0 or 1", ErrFormat, s, h.Correct[i])
		}
	}
	return cmp.Or(checkBits("again", h.Again), checkBits("together", h.Together), checkBits("first_try", h.FirstTry))
}

// checkBits checks that the named column has only the values 0 and 1.
func checkBits(name string, column []uint8) error {
	for _, v := range column {
		if v > 1 {
			return fmt.Errorf("%w: column %q has the value %d; expected 0 or 1", ErrFormat, name, v)
		}
	}
	return nil
}

// decodeLimit is the maximum number of bytes that decoding one message may allocate.
const decodeLimit = 64 << 20

// boundedAllocator is an allocator that panics when a message needs too much memory.
// DecodeHistories recovers from the panic.
type boundedAllocator struct {
	memory.Allocator
	left int
}

func (b *boundedAllocator) take(n int) {
	if n < 0 || n > b.left {
		panic("a decompressed message is too large")
	}
	b.left -= n
}

func (b *boundedAllocator) Allocate(size int) []byte {
	b.take(size)
	return b.Allocator.Allocate(size)
}

func (b *boundedAllocator) Reallocate(size int, old []byte) []byte {
	b.take(max(0, size-len(old)))
	return b.Allocator.Reallocate(size, old)
}
