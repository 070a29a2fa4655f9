package rekt

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// weights are the loaded parameters in the forms in which products read them.
type weights struct {
	params view[float32] // owned by the caller of Load
	loaded bool
	lstm   [streams]lstmWeights
	join   matrix // Wo, [4H][H]
	back   matrix // its transpose
	starts rows   // (Bo + Ts[g]) + Ti[g'] at row g·itemGaps + g', where the head's chains begin
	rhythm rows   // what is added to them by the pauses, see waits.rhythm; empty without clocks
	ends   rows   // w − D by the pauses, see waits.forgotten; w alone without clocks, and −D alone with a floor

	// With a floor:
	question matrix // the rows of Wo that q is multiplied by, [H][H]
	fresh    rows   // where the chains of a new student's head begin: row 0 if the item is known, else row 1

	order   []int32 // 0, 1, 2 …
	rowSums vector.SumRowsArgs
}

// lstmWeights are the weights of one stream's LSTM, and their transposes for the way back.
type lstmWeights struct{ x, h, xBack, hBack matrix }

func newWeights(s kernels.Shape) weights {
	h := s.Hidden
	w := weights{join: newMatrix(4*h, h), back: newMatrix(h, 4*h), starts: rows{width: h}, rhythm: rows{width: h}, ends: rows{width: h}}
	w.starts.grow(skillGaps * itemGaps)
	w.ends.grow(1)
	if s.Clocks != NoClock {
		w.rhythm.grow(pauseRows * pauseRows * pauseRows)
		w.ends.grow((forgetRows + 1) * (forgetRows + 1) * (forgetRows + 1))
	}
	if s.Floor {
		w.question, w.fresh = newMatrix(h, h), rows{width: h}
		w.fresh.grow(2)
	}
	for k := range w.lstm {
		w.lstm[k] = lstmWeights{newMatrix(h, 4*h), newMatrix(h, 4*h), newMatrix(4*h, h), newMatrix(4*h, h)}
	}
	return w
}

// pack computes share k of n of what follows from the parameters.
func (w *weights) pack(s tiles, shape kernels.Shape, k, n int) {
	h := w.starts.width
	for part := k; part <= streams; part += n {
		if part < streams {
			m, to := w.params.lstm[part], &w.lstm[part]
			to.x.pack(s, m)
			to.h.pack(s, m[4*h*h:])
			to.xBack.packTransposed(s, m)
			to.hBack.packTransposed(s, m[4*h*h:])
			continue
		}
		w.packClocks(s, shape)
		w.join.pack(s, w.params.head)
		w.back.packTransposed(s, w.params.head)
		w.sumCombinations(s, w.starts, w.params.head[4*h*h:], w.params.ts, w.params.ti)
		if shape.Floor {
			w.packFloor(s)
		}
	}
}

// packFloor computes what the head of a new student needs, from starts and rhythm.
func (w *weights) packFloor(s tiles) {
	h := w.starts.width
	w.question.pack(s, w.params.head[streams*h*h:])
	for row, itemGap := range []int{0, unknownItem} {
		for u, start := range w.starts.at(itemGap) {
			w.fresh.at(row)[u] = start + w.rhythm.at(0)[u]
		}
	}
}

// freshStart returns where the chains of a new student's head begin.
func (w *weights) freshStart(hiddenItem bool) unsafe.Pointer {
	if hiddenItem {
		return w.fresh.address(1, 0)
	}
	return w.fresh.address(0, 0)
}

// sumCombinations sets a row of to for each combination of a row of a, of b and of c, those of c changing fastest, to (a + b) + c.
func (w *weights) sumCombinations(s tiles, to rows, a, b, c []float32) {
	h := to.width
	n := len(c) / h
	for len(w.order) < n {
		w.order = append(w.order, int32(len(w.order)))
	}
	for i := 0; i < len(a); i += h {
		for j := 0; j < len(b); j += h {
			w.rowSums = vector.SumRowsArgs{
				Rows: n, Groups: h / vector.GroupUnits, Dst: to.by(w.order),
				A: rows{0, a[i:]}.by(w.order), B: rows{0, b[j:]}.by(w.order), C: rows{h, c}.by(w.order),
			}
			s.ops.SumRows(&w.rowSums)
			to = to.from(n)
		}
	}
}
