package cpu

import (
	"slices"

	"cohort/kernels"
)

// slots is the most sequences that a thread runs side by side. They share each load of a panel of
// weights: 12 rows are one tile of AVX-512 or two of AVX2.
const slots = 12

// waveRows is about how many steps a wave has. It bounds the memory of the state.
const waveRows = 2400

// wave is a group of sequences that run forward and then backward together, one after another in
// slots. No row depends on another, so the result does not depend on which sequences share a wave
// or a slot.
type wave struct {
	seqs  []kernels.Sequence
	index []int          // of each sequence in the call's sequences
	first []int          // of each sequence, where its steps begin in rows
	rows  []int32        // row of the state that each step of each sequence has
	ticks []tick         // in order of time
	cells []cell         // of all ticks; their indices are the rows of the state
	queue [slots][]int32 // sequences of each slot, in order
}

// tick is the cells that run side by side: a range of wave.cells. Those in [first, starting)
// continue a sequence, those in [starting, end) are the first steps of one.
type tick struct{ first, starting, end int }

// cell is one step of a sequence, in a slot. seq is an index into wave.seqs; before is the row of
// the step before, if there is one.
type cell struct{ seq, step, slot, before int32 }

// plan fills the wave with sequences from the beginning of part and returns the rest. part has
// indices into seqs, longest sequence first.
func (w *wave) plan(seqs []kernels.Sequence, part []int) []int {
	w.seqs, w.index, w.first = w.seqs[:0], w.index[:0], w.first[:0]
	rows := 0
	for len(part) > 0 && (len(w.seqs) < slots || rows+len(seqs[part[0]].In) <= waveRows) {
		s := seqs[part[0]]
		w.seqs, w.index, w.first = append(w.seqs, s), append(w.index, part[0]), append(w.first, rows)
		rows += len(s.In)
		part = part[1:]
	}
	w.rows = slices.Grow(w.rows[:0], rows)[:rows]
	// The longest sequence sets the number of ticks. With more slots than they need, the first ticks would be full and the
	// last ones nearly empty, where each costs a pass through the weights.
	longest := max(len(w.seqs[0].In), 1)
	w.listTicks(w.assignSlots(min(max((rows+longest-1)/longest, 1), slots)))
	return part
}

// assignSlots queues each sequence at the one of n slots with the fewest steps so far. It returns
// the number of ticks.
func (w *wave) assignSlots(n int) int {
	var load [slots]int
	for k := range w.queue {
		w.queue[k] = w.queue[k][:0]
	}
	for k, s := range w.seqs {
		least := slices.Index(load[:n], slices.Min(load[:n]))
		w.queue[least] = append(w.queue[least], int32(k))
		load[least] += len(s.In)
	}
	return slices.Max(load[:])
}

// listTicks lists the cells of so many ticks.
func (w *wave) listTicks(ticks int) {
	w.ticks, w.cells = w.ticks[:0], w.cells[:0]
	var step, head, before [slots]int32 // of each slot: the next step, the current sequence in its queue, its last row
	for range ticks {
		t := tick{first: len(w.cells)}
		for _, begin := range []bool{false, true} {
			if begin {
				t.starting = len(w.cells)
			}
			for slot := range w.queue {
				if queue := w.queue[slot]; int(head[slot]) < len(queue) && (step[slot] == 0) == begin {
					w.cells = append(w.cells, cell{queue[head[slot]], step[slot], int32(slot), before[slot]})
				}
			}
		}
		t.end = len(w.cells)
		w.ticks = append(w.ticks, t)
		for n, c := range w.cells[t.first:] {
			before[c.slot] = int32(t.first + n)
			w.rows[w.first[c.seq]+int(c.step)] = before[c.slot]
			if step[c.slot]++; w.last(c) {
				step[c.slot] = 0
				head[c.slot]++
			}
		}
	}
}

// rowsOf returns the rows of the state that the steps of sequence k have.
func (w *wave) rowsOf(k int) []int32 { return w.rows[w.first[k]:][:len(w.seqs[k].In)] }

// last reports whether a cell is the last step of its sequence.
func (w *wave) last(c cell) bool { return int(c.step) == len(w.seqs[c.seq].In)-1 }
