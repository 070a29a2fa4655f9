// Package arrowipc encodes student histories as Arrow IPC record batches, the format in which
// shards are stored and transferred. A message is an Arrow IPC stream with a single zstd-compressed
// record batch.
//
// The required columns are student (utf8), skill (list of int32) and correct (list of uint8). The
// optional columns, present only if the histories have them, are level, pace, again, together and first_try
// (lists of uint8), item (list of int32), and answered and asked (lists of int64).
package arrowipc

import (
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"cohort/dataplane"
)

// ErrFormat means that a message was not written by an Encoder.
var ErrFormat = errors.New("the message is not a batch of histories")

// optionalColumns records which optional columns a history has.
type optionalColumns struct{ level, pace, again, together, item, answered, asked, firstTry bool }

// optionalColumnsOf returns the optional columns of a history.
func optionalColumnsOf(h dataplane.History) optionalColumns {
	return optionalColumns{
		level: h.Level != nil, pace: h.Pace != nil, again: h.Again != nil, together: h.Together != nil, item: h.Item != nil,
		answered: h.Answered != nil, asked: h.Asked != nil, firstTry: h.FirstTry != nil,
	}
}

// allOptionalColumns returns every combination of optional columns, starting with the empty one.
func allOptionalColumns() (all []optionalColumns) {
	for n := range 256 {
		all = append(all, optionalColumns{
			level: n&1 != 0, pace: n&2 != 0, again: n&4 != 0, item: n&8 != 0, together: n&16 != 0, answered: n&32 != 0, asked: n&64 != 0,
			firstTry: n&128 != 0,
		})
	}
	return all
}

// answerBytes estimates the uncompressed size of an answer in bytes.
func (e optionalColumns) answerBytes() int {
	n := 5 + len(e.names())
	if e.item {
		n += 4
	}
	return n + 8*len(e.times(&dataplane.History{}))
}

// times returns pointers to the time columns of h that e includes.
func (e optionalColumns) times(h *dataplane.History) (all []*[]int64) {
	if e.answered {
		all = append(all, &h.Answered)
	}
	if e.asked {
		all = append(all, &h.Asked)
	}
	return all
}

// names returns the names of the optional uint8 columns.
func (e optionalColumns) names() (all []string) {
	if e.level {
		all = append(all, "level")
	}
	if e.pace {
		all = append(all, "pace")
	}
	if e.again {
		all = append(all, "again")
	}
	if e.together {
		all = append(all, "together")
	}
	if e.firstTry {
		all = append(all, "first_try")
	}
	return all
}

// pointers returns pointers to the optional uint8 columns of a history, in the same order as names.
func (e optionalColumns) pointers(h *dataplane.History) (all []*[]uint8) {
	if e.level {
		all = append(all, &h.Level)
	}
	if e.pace {
		all = append(all, &h.Pace)
	}
	if e.again {
		all = append(all, &h.Again)
	}
	if e.together {
		all = append(all, &h.Together)
	}
	if e.firstTry {
		all = append(all, &h.FirstTry)
	}
	return all
}

// schemaOf returns the schema of a message with these optional columns.
func schemaOf(e optionalColumns) *arrow.Schema {
	fields := []arrow.Field{
		{Name: "student", Type: arrow.BinaryTypes.String},
		{Name: "skill", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Int32)},
		{Name: "correct", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Uint8)},
	}
	for _, name := range e.names() {
		fields = append(fields, arrow.Field{Name: name, Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Uint8)})
	}
	if e.item {
		fields = append(fields, arrow.Field{Name: "item", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Int32)})
	}
	if e.answered {
		fields = append(fields, arrow.Field{Name: "answered", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Int64)})
	}
	if e.asked {
		fields = append(fields, arrow.Field{Name: "asked", Type: arrow.ListOfNonNullable(arrow.PrimitiveTypes.Int64)})
	}
	return arrow.NewSchema(fields, nil)
}

// Estimated sizes before compression.
const (
	rowBytes = 32 // allowance for a row's 4-byte column offsets; the student ID and the answers are extra

	// rawLimit is the maximum uncompressed size of a message, because compression may save nothing. The rest of
	// dataplane.MaxMessage is reserved for Arrow's framing.
	rawLimit = dataplane.MaxMessage - 32<<10
)

// Join merges adjacent pieces that belong to the same student's history.
func Join(pieces []dataplane.History) []dataplane.History {
	var out []dataplane.History
	for _, p := range pieces {
		if n := len(out); n > 0 && out[n-1].Student == p.Student {
			last := &out[n-1]
			last.Skill = append(slices.Clip(last.Skill), p.Skill...)
			last.Correct = append(slices.Clip(last.Correct), p.Correct...)
			e := optionalColumnsOf(p)
			for k, more := range e.pointers(&p) {
				to := e.pointers(last)[k]
				*to = append(slices.Clip(*to), *more...)
			}
			last.Item = append(slices.Clip(last.Item), p.Item...)
			last.Answered = append(slices.Clip(last.Answered), p.Answered...)
			last.Asked = append(slices.Clip(last.Asked), p.Asked...)
			continue
		}
		out = append(out, p)
	}
	return out
}
