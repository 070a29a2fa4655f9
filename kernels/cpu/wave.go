package cpu

import (
	"slices"

	"cohort/kernels"
)

// slots is the maximum number of sequences that a thread runs side by side. They share each load of a weight panel. 12
// rows fill one AVX-512 tile or two AVX2 or NEON tiles.
const slots = 12

// waveRows is the approximate maximum total length of the sequences in a wave. It bounds the size of layerState.
const waveRows = 2400

// wave is a group of sequences that go through the forward and backward passes together. Each slot runs its sequences
// one after another. Rows are independent, so the result does not depend on which sequences share a wave or a slot.
type wave struct {
	seqs  []kernels.Sequence
	index []int          // each sequence's index in the call's sequences
	first []int          // each sequence's offset in rows
	rows  []int32        // state row of each step of each sequence
	ticks []tick         // in order of time
	cells []cell         // cells of all ticks, indexed by state row
	queue [slots][]int32 // sequences of each slot, in order
}

// tick is one time step of a wave: a range of wave.cells that are computed together, at most one per slot. The cells in
// [first, starting) continue a sequence, and the cells in [starting, end) start a new sequence.
type tick struct{ first, starting, end int }

// cell is one step of a sequence in a slot. seq is an index into wave.seqs, and before is the row of the previous step,
// if any.
type cell struct{ seq, step, slot, before int32 }

// plan fills the wave with a prefix of part, and returns the remainder. The slice part holds indices into seqs, longest
// sequence first.
func (w *wave) plan(seqs []kernels.Sequence, part []int) []int {
	w.seqs = w.seqs[:0]
	w.index = w.index[:0]
	w.first = w.first[:0]
	rows := 0
	for len(part) > 0 && (len(w.seqs) < slots || rows+len(seqs[part[0]].In) <= waveRows) {
		s := seqs[part[0]]
		w.seqs = append(w.seqs, s)
		w.index = append(w.index, part[0])
		w.first = append(w.first, rows)
		rows += len(s.In)
		part = part[1:]
	}
	w.rows = slices.Grow(w.rows[:0], rows)[:rows]
	// The longest sequence determines the number of ticks, so use only as many slots as that requires. With more slots,
	// the last ticks would be nearly empty, but each would still cost a pass over the weights.
	longest := max(len(w.seqs[0].In), 1)
	w.listTicks(w.assignSlots(min(max((rows+longest-1)/longest, 1), slots)))
	return part
}

// assignSlots queues each sequence on whichever of the n slots has the fewest steps so far. It returns the number of
// ticks.
func (w *wave) assignSlots(n int) int {
	var load [slots]int
	for k := range w.queue {
		w.queue[k] = w.queue[k][:0]
	}
	for k, s := range w.seqs {
		lightest := slices.Index(load[:n], slices.Min(load[:n]))
		w.queue[lightest] = append(w.queue[lightest], int32(k))
		load[lightest] += len(s.In)
	}
	return slices.Max(load[:])
}

// listTicks fills w.ticks, w.cells and w.rows for the given number of ticks.
func (w *wave) listTicks(ticks int) {
	w.ticks = w.ticks[:0]
	w.cells = w.cells[:0]
	var step, head, before [slots]int32 // per slot: the next step, the position in the queue, and the latest row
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
			step[c.slot]++
			if w.last(c) {
				step[c.slot] = 0
				head[c.slot]++
			}
		}
	}
}

// rowsOf returns the state rows of the steps of sequence k.
func (w *wave) rowsOf(k int) []int32 { return w.rows[w.first[k]:][:len(w.seqs[k].In)] }

// last reports whether a cell is the last step of its sequence.
func (w *wave) last(c cell) bool { return int(c.step) == len(w.seqs[c.seq].In)-1 }
