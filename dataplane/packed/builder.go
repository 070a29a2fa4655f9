package packed

import (
	"encoding/binary"
	"fmt"

	"cohort/dataplane"
)

// blockBytes is the size at which a block is closed. A record is never split, so a block may be larger.
const blockBytes = 4 << 20

// Builder packs histories. Its zero value is ready for use.
type Builder struct {
	done  Histories
	open  []byte  // the records of the block that is being filled
	waits []int64 // buffer for the stored form of History.Asked
}

// Add appends a history. It returns an error if the history's columns differ in length.
func (b *Builder) Add(h *dataplane.Answered) error {
	rows := len(h.Skill)
	var stored columnSet
	for k, length := range [...]int{
		lengthOf(h.Skill), lengthOf(h.Correct), lengthOf(h.Again), lengthOf(h.Together), lengthOf(h.Level), lengthOf(h.Pace),
		lengthOf(h.Item), lengthOf(h.Answered), lengthOf(h.Asked), lengthOf(h.Elapsed), lengthOf(h.FirstTry),
	} {
		if length == absent {
			continue
		}
		if length != rows {
			return fmt.Errorf("student %s has %d answers, but a column with %d values", h.Student, rows, length)
		}
		stored |= 1 << k
	}
	b.done.entries = append(b.done.entries, entry{block: uint32(len(b.done.blocks)), offset: uint32(len(b.open)), rows: uint32(rows)})
	b.open = binary.AppendUvarint(b.open, uint64(len(h.Student)))
	b.open = append(b.open, h.Student...)
	b.open = binary.AppendUvarint(b.open, uint64(stored))
	addColumn(b, h.Skill)
	addColumn(b, h.Correct)
	addColumn(b, h.Again)
	addColumn(b, h.Together)
	addColumn(b, h.Level)
	addColumn(b, h.Pace)
	addColumn(b, h.Item)
	addColumn(b, h.Answered)
	addColumn(b, b.storedAsked(&h.History))
	addColumn(b, h.Elapsed)
	addColumn(b, h.FirstTry)
	if len(b.open) >= blockBytes {
		b.closeBlock()
	}
	return nil
}

const absent = -1

func lengthOf[T integer](column []T) int {
	if column == nil {
		return absent
	}
	return len(column)
}

func addColumn[T integer](b *Builder, values []T) {
	if values != nil {
		b.open = appendColumn(b.open, values)
	}
}

// storedAsked returns the times of the questions relative to those of the answers, which takes fewer bits.
func (b *Builder) storedAsked(h *dataplane.History) []int64 {
	if len(h.Asked) == 0 || h.Answered == nil {
		return h.Asked
	}
	b.waits = append(b.waits[:0], h.Asked...)
	for row := range b.waits {
		b.waits[row] -= h.Answered[row]
	}
	return b.waits
}

func (b *Builder) closeBlock() {
	b.open = append(b.open, make([]byte, padding)...)
	b.done.blocks = append(b.done.blocks, block{data: string(b.open)})
	b.open = b.open[:0]
}

// Finish returns the histories in the order in which they were added, and empties the builder.
func (b *Builder) Finish() *Histories {
	if len(b.open) > 0 {
		b.closeBlock()
	}
	done := b.done
	*b = Builder{}
	return &done
}

// Pack packs a list of histories.
func Pack(histories []dataplane.History) (*Histories, error) {
	var b Builder
	for _, h := range histories {
		if err := b.Add(&dataplane.Answered{History: h}); err != nil {
			return nil, err
		}
	}
	return b.Finish(), nil
}

// Unpack returns a copy of all histories.
func (p *Histories) Unpack() []dataplane.History {
	all := make([]dataplane.History, p.Len())
	for k := range all {
		all[k] = p.At(k)
	}
	return all
}
