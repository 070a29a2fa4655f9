package history

import (
	"encoding/binary"
	"errors"

	"cohort/dataplane"
	"cohort/dataplane/support/textblock"
)

// An index block is a sequence of records, one per student. A record consists of the masked ID, the number of events and the encoded events.
// The ID and the events have a length prefix, so that a reader can skip students without decoding their events. The format may change
// freely, because indexes do not outlive the process.

var errBadBlock = errors.New("a block in the index of the training data cannot be decoded")

// appendText appends a text with a length prefix.
func appendText[T string | []byte](to []byte, text T) []byte {
	to = binary.AppendVarint(to, int64(len(text)))
	return append(to, text...)
}

// The flags of an event.
const (
	flagCorrect = 1 << iota
	flagFirstTry
	// optionsShift is the position of the remaining bits, which hold the number of options.
	optionsShift = iota
)

func flagsOf(e *dataplane.Event) int64 {
	flags := int64(e.Options) << optionsShift
	if e.Correct {
		flags |= flagCorrect
	}
	if e.FirstTry {
		flags |= flagFirstTry
	}
	return flags
}

// appendEvent encodes an event without its student. previous is the time of the student's previous event, or 0.
func appendEvent(to []byte, e *dataplane.Event, previous int64) []byte {
	for _, n := range [...]int64{e.Time - previous, e.Order, e.Rank, e.Elapsed, flagsOf(e)} {
		to = binary.AppendVarint(to, n)
	}
	for _, text := range [...]string{e.ID, e.Item, e.Skill, e.Together} {
		to = appendText(to, text)
	}
	return to
}

// blockReader decodes a block. After an error, it has no data left and returns zero values.
type blockReader struct {
	data []byte
	err  error
}

// number decodes a signed varint. If that fails, it sets r.err and returns 0.
func (r *blockReader) number() int64 {
	n, size := binary.Varint(r.data)
	if size <= 0 {
		r.data = nil
		r.err = errBadBlock
		return 0
	}
	r.data = r.data[size:]
	return n
}

// text decodes a text that appendText has written. The result points into the block. If the length is invalid, it sets
// r.err and returns nil.
func (r *blockReader) text() (text []byte) {
	n := r.number()
	if n < 0 || n > int64(len(r.data)) {
		r.data = nil
		r.err = errBadBlock
		return nil
	}
	text = r.data[:n]
	r.data = r.data[n:]
	return text
}

// findInBlock returns the events of a student, or none if the block does not contain the student.
func findInBlock(block []byte, masked string) ([]dataplane.Event, error) {
	r := blockReader{data: block}
	for len(r.data) > 0 {
		student := r.text()
		count := r.number()
		events := r.text()
		if r.err == nil && string(student) == masked {
			return decodeEvents(events, count, masked)
		}
	}
	return nil, r.err
}

// decodeEvents decodes the events that appendEvent has written for the student with the given masked ID.
func decodeEvents(data []byte, count int64, masked string) (events []dataplane.Event, err error) {
	r := blockReader{data: data}
	e := dataplane.Event{Student: masked}
	var texts textblock.Allocator
	events = make([]dataplane.Event, 0, min(uint64(count), uint64(len(data))))
	for len(r.data) > 0 {
		e.Time += r.number() // a delta from the previous event
		e.Order = r.number()
		e.Rank = r.number()
		e.Elapsed = r.number()
		flags := r.number()
		e.Correct = flags&flagCorrect != 0
		e.FirstTry = flags&flagFirstTry != 0
		e.Options = uint8(flags >> optionsShift)
		e.ID = texts.FromBytes(r.text())
		e.Item = texts.FromBytes(r.text())
		e.Skill = texts.FromBytes(r.text())
		e.Together = texts.FromBytes(r.text())
		events = append(events, e)
	}
	return events, r.err
}
