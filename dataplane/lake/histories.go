package lake

import (
	"encoding/binary"

	"cohort/dataplane"
)

// Flags of a step in a history record, in addition to isCorrect.
const (
	isAgain = 2 << iota
	isTogether
	hasTimes
	isFirstTry
)

// appendHistory appends a history record: the student, the number of steps, and each step's flags, skill, item and
// times.
func appendHistory(to []byte, h *dataplane.History) []byte {
	to = binary.AppendUvarint(appendText(to, h.Student), uint64(len(h.Skill)))
	last := int64(0)
	for k, flags := range h.Correct {
		if h.Again != nil {
			flags |= h.Again[k] * isAgain
		}
		if h.Together != nil {
			flags |= h.Together[k] * isTogether
		}
		if h.FirstTry != nil {
			flags |= h.FirstTry[k] * isFirstTry
		}
		if h.Answered != nil {
			flags |= hasTimes
		}
		to = binary.AppendUvarint(binary.AppendUvarint(append(to, flags), uint64(h.Skill[k])), uint64(h.Item[k]))
		if h.Answered != nil {
			to = binary.AppendVarint(binary.AppendVarint(to, h.Answered[k]-last), h.Answered[k]-h.Asked[k])
			last = h.Answered[k]
		}
	}
	return to
}

// historyReader reads, block by block, the histories that one part contributes to one shard.
type historyReader struct {
	recordReader
	spill   *spill
	blocks  []block // blocks that have not been read yet
	numbers partNumbers
	student string // student of the next history; empty at the end
}

// advance reads the student of the next history.
func (r *historyReader) advance() (err error) {
	if r.at == len(r.data) {
		r.student = ""
		if len(r.blocks) == 0 {
			return nil
		}
		if r.data, err = r.spill.read(r.data[:0], r.blocks[0]); err != nil {
			return err
		}
		r.at = 0
		r.blocks = r.blocks[1:]
	}
	from, to := r.span()
	r.student = string(r.data[from:to])
	return nil
}

// history reads the rest of the next history, with the given columns.
func (r *historyReader) history(columns shardColumns) dataplane.History {
	n := int(r.uvarint())
	h := dataplane.History{Student: r.student, Skill: make([]int32, n), Correct: make([]uint8, n)}
	columns.applyTo(&h)
	answered := int64(0)
	for k := range n {
		flags := r.byte()
		skill := r.uvarint()
		item := r.uvarint()
		h.Skill[k] = r.numbers.skills[skill]
		h.Correct[k] = flags & isCorrect
		if columns.Item {
			h.Item[k] = r.numbers.items[item]
		}
		if flags&isAgain != 0 {
			h.Again[k] = 1
		}
		if flags&isTogether != 0 {
			h.Together[k] = 1
		}
		if flags&isFirstTry != 0 {
			h.FirstTry[k] = 1
		}
		if flags&hasTimes != 0 {
			answered += r.varint()
			h.Answered[k] = answered
			if asked := answered - r.varint(); columns.Asked {
				h.Asked[k] = asked
			}
		}
	}
	return h
}
