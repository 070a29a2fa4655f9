// Package packed holds students' histories in a few bytes per answer, so that a worker can keep a large log in memory and
// still read any range of any history.
//
// Each column of a history is stored as its minimum and a fixed number of bits per row (frame-of-reference encoding). The
// data is in a few large blocks without pointers, which the garbage collector need not scan.
package packed

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
	"strings"

	"cohort/dataplane"
)

// Histories is an immutable list of histories. It is safe for concurrent use. A nil *Histories is empty.
type Histories struct {
	blocks  []block
	entries []entry
	hidden  columnSet // columns that are read as nil
}

// block holds consecutive records. A record is a student's ID, its columnSet and its columns.
type block struct {
	data          string
	skills, items []int32 // map the stored numbers to those that are read; nil if they are the same
}

// entry locates a record.
type entry struct{ block, offset, rows uint32 }

// Len returns the number of histories.
func (p *Histories) Len() int {
	if p == nil {
		return 0
	}
	return len(p.entries)
}

// Rows returns the length of history k.
func (p *Histories) Rows(k int) int { return int(p.entries[k].rows) }

// TotalRows returns the length of all histories.
func (p *Histories) TotalRows() (rows int) {
	for k := range p.Len() {
		rows += p.Rows(k)
	}
	return rows
}

// Student returns the student of history k. The string shares the memory of many histories.
func (p *Histories) Student(k int) string {
	student, _ := p.openRecord(p.entries[k])
	return student
}

// Students returns the student of each history.
func (p *Histories) Students() iter.Seq[string] {
	return func(yield func(string) bool) {
		for k := range p.Len() {
			if !yield(p.Student(k)) {
				return
			}
		}
	}
}

// openRecord returns a record's student, and a decoder at the record's columnSet.
func (p *Histories) openRecord(e entry) (string, decoder) {
	d := decoder{data: p.blocks[e.block].data[e.offset:]}
	student := d.text()
	return student, d
}

// Find returns the index of a student's history. The histories must be sorted by student.
func (p *Histories) Find(student string) (k int, ok bool) {
	if p == nil {
		return 0, false
	}
	return slices.BinarySearchFunc(p.entries, student, func(e entry, student string) int {
		own, _ := p.openRecord(e)
		return strings.Compare(own, student)
	})
}

// ReadStudent is like Read for the whole history of a student, and reports whether there is one. The histories must be sorted by
// student.
func (p *Histories) ReadStudent(student string, h *dataplane.Answered) bool {
	k, ok := p.Find(student)
	if ok {
		p.Read(k, 0, p.Rows(k), h)
	}
	return ok
}

// At returns a copy of history k.
func (p *Histories) At(k int) dataplane.History {
	var h dataplane.Answered
	p.Read(k, 0, p.Rows(k), &h)
	return h.History
}

// All returns each history with its index. A history is valid only until the next is returned.
func (p *Histories) All() iter.Seq2[int, *dataplane.History] {
	return func(yield func(int, *dataplane.History) bool) {
		var h dataplane.Answered
		for k := range p.Len() {
			p.Read(k, 0, p.Rows(k), &h)
			if !yield(k, &h.History) {
				return
			}
		}
	}
}

// Read sets h to the rows [from, to) of history k. It reuses the memory of h's columns.
func (p *Histories) Read(k, from, to int, h *dataplane.Answered) {
	e := p.entries[k]
	student, d := p.openRecord(e)
	r := rowReader{decoder: d, rows: int(e.rows), from: from, to: to}
	r.stored = columnSet(r.number())
	r.hidden = p.hidden
	h.Student = student
	h.Skill = readColumn(&r, skillColumn, h.Skill)
	h.Correct = readColumn(&r, correctColumn, h.Correct)
	h.Again = readColumn(&r, againColumn, h.Again)
	h.Together = readColumn(&r, togetherColumn, h.Together)
	h.Level = readColumn(&r, levelColumn, h.Level)
	h.Pace = readColumn(&r, paceColumn, h.Pace)
	h.Item = readColumn(&r, itemColumn, h.Item)
	h.Answered = readColumn(&r, answeredColumn, h.Answered)
	h.Asked = readColumn(&r, askedColumn, h.Asked)
	h.Elapsed = readColumn(&r, elapsedColumn, h.Elapsed)
	h.FirstTry = readColumn(&r, firstTryColumn, h.FirstTry)
	for row := range min(len(h.Asked), len(h.Answered)) {
		h.Asked[row] += h.Answered[row]
	}
	renumberColumn(h.Skill, p.blocks[e.block].skills)
	renumberColumn(h.Item, p.blocks[e.block].items)
}

func renumberColumn(column, numbers []int32) {
	if numbers == nil {
		return
	}
	for k, n := range column {
		column[k] = numbers[n]
	}
}

// Select returns the histories for whose index keep returns true. The result shares the memory of p.
func (p *Histories) Select(keep func(k int) bool) *Histories {
	if p == nil {
		return nil
	}
	selected := &Histories{blocks: p.blocks, hidden: p.hidden}
	for k, e := range p.entries {
		if keep(k) {
			selected.entries = append(selected.entries, e)
		}
	}
	return selected
}

// Slice returns the histories [from, to). The result shares the memory of p.
func (p *Histories) Slice(from, to int) *Histories {
	if from == to {
		return nil
	}
	return &Histories{blocks: p.blocks, entries: p.entries[from:to], hidden: p.hidden}
}

// Chunks divides the histories into consecutive parts that have at least the given number of rows, except for the last part.
func (p *Histories) Chunks(rows int) iter.Seq[*Histories] {
	return func(yield func(*Histories) bool) {
		for from := 0; from < p.Len(); {
			to := from
			for size := 0; to < p.Len() && size < rows; to++ {
				size += p.Rows(to)
			}
			if !yield(p.Slice(from, to)) {
				return
			}
			from = to
		}
	}
}

// WithoutInputs returns the histories without the columns Level and Pace.
func (p *Histories) WithoutInputs() *Histories {
	if p == nil {
		return nil
	}
	return &Histories{blocks: p.blocks, entries: p.entries, hidden: p.hidden | levelColumn | paceColumn}
}

// Renumbered returns the histories with skills[n] in place of each skill n, and items[n] in place of each item n. A nil list
// changes nothing.
func (p *Histories) Renumbered(skills, items []int32) *Histories {
	if p == nil {
		return nil
	}
	blocks := slices.Clone(p.blocks)
	for k := range blocks {
		blocks[k].skills = composeRenumberings(blocks[k].skills, skills)
		blocks[k].items = composeRenumberings(blocks[k].items, items)
	}
	return &Histories{blocks: blocks, entries: p.entries, hidden: p.hidden}
}

// composeRenumberings returns the renumbering that applies first and then second.
func composeRenumberings(first, second []int32) []int32 {
	switch {
	case first == nil:
		return second
	case second == nil:
		return first
	}
	both := slices.Clone(first)
	renumberColumn(both, second)
	return both
}

// Concat returns the histories of all parts, in order. The result shares the memory of the parts.
func Concat(parts ...*Histories) *Histories {
	total := 0
	for _, part := range parts {
		total += part.Len()
	}
	all := &Histories{entries: make([]entry, 0, total)}
	for _, part := range parts {
		if part == nil {
			continue
		}
		for _, e := range part.entries {
			e.block += uint32(len(all.blocks))
			all.entries = append(all.entries, e)
		}
		all.blocks = append(all.blocks, part.blocks...)
		all.hidden |= part.hidden
	}
	return all
}

// Sorted returns the histories sorted by student. The result shares the memory of p.
func (p *Histories) Sorted() *Histories {
	if p == nil {
		return nil
	}
	type keyed struct {
		prefix uint64 // the first bytes of the student's ID, which decide most comparisons without a cache miss
		entry
	}
	keys := make([]keyed, len(p.entries))
	for k, e := range p.entries {
		var prefix [8]byte
		copy(prefix[:], p.Student(k))
		keys[k] = keyed{binary.BigEndian.Uint64(prefix[:]), e}
	}
	slices.SortFunc(keys, func(a, b keyed) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		first, _ := p.openRecord(a.entry)
		second, _ := p.openRecord(b.entry)
		return strings.Compare(first, second)
	})
	sorted := &Histories{blocks: p.blocks, entries: make([]entry, len(keys)), hidden: p.hidden}
	for k := range keys {
		sorted.entries[k] = keys[k].entry
	}
	return sorted
}
