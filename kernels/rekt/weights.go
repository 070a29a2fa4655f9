package rekt

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// weights holds the loaded parameters in the layouts that products read.
type weights struct {
	params     view[float32] // owned by the caller of Load
	loaded     bool
	lstm       [streams]lstmWeights
	join       matrix    // Wo, [4H][H]
	back       matrix    // transpose of Wo's rows for the student, the skill and q
	sparseBack []float32 // the same transpose, row-major; used instead of back if H is vector.GroupUnits
	itemBack   matrix    // transpose of Wo's rows for the item
	starts     rows      // initial values of the head's hidden units: row g·itemGaps + g' is (Bo + Ts[g]) + Ti[g']
	rhythm     rows      // pause terms to add to starts, indexed by pauseBuckets.rhythm; empty without clocks
	ends       rows      // per pauseBuckets.forgotten, the output weights minus forgetting; with Shape.Floor, only the negated forgetting

	fresh rows // only with Shape.Floor: initial values of a new student's head; row 0 for a visible item, 1 for a hidden one

	order   []int32 // 0, 1, 2 …
	rowSums vector.SumRowsArgs
}

// lstmWeights are the weights of one stream's LSTM, and their transposes for the backward pass.
type lstmWeights struct{ x, h, xBack, hBack matrix }

func newWeights(s kernels.Shape) weights {
	h := s.Hidden
	w := weights{join: newMatrix(4*h, h), itemBack: newMatrix(h, h), starts: rows{width: h}, rhythm: rows{width: h}, ends: rows{width: h}}
	if h == vector.GroupUnits {
		w.sparseBack = vector.Allocate[float32](h * 3 * h)
	} else {
		w.back = newMatrix(h, 3*h)
	}
	w.starts.grow(skillGaps * itemGaps)
	w.ends.grow(1)
	if s.Clocks != NoClock {
		w.rhythm.grow(pauseRows * pauseRows * pauseRows)
		w.ends.grow((forgetRows + 1) * (forgetRows + 1) * (forgetRows + 1))
	}
	if s.Floor {
		w.fresh = rows{width: h}
		w.fresh.grow(2)
	}
	for k := range w.lstm {
		w.lstm[k] = lstmWeights{newMatrix(h, 4*h), newMatrix(h, 4*h), newMatrix(4*h, h), newMatrix(4*h, h)}
	}
	return w
}

// packTasks is the number of tasks of pack: the head, and then Wx and U of each stream.
const packTasks = 1 + 2*streams

// pack runs one task of packing the parameters. Different tasks may run concurrently.
func (w *weights) pack(s tiles, shape kernels.Shape, task int) {
	if task == 0 {
		w.packHead(s, shape)
		return
	}
	h := w.starts.width
	stream := (task - 1) / 2
	m := w.params.lstm[stream]
	to := w.lstm[stream].x
	back := w.lstm[stream].xBack
	if task%2 == 0 {
		m = m[4*h*h:]
		to = w.lstm[stream].h
		back = w.lstm[stream].hBack
	}
	to.pack(s, m)
	back.packTransposed(s, m)
}

// packHead packs the head's matrices and computes its lookup tables.
func (w *weights) packHead(s tiles, shape kernels.Shape) {
	h := w.starts.width
	head := w.params.head
	w.packClocks(s, shape)
	w.join.pack(s, head)
	if w.sparseBack != nil {
		s.ops.Transpose(w.sparseBack, 3*h, head, h, 2*h, h)
		s.ops.Transpose(w.sparseBack[2*h:], 3*h, head[streams*h*h:], h, h, h)
	} else {
		w.back.columns(0, 2*h).packTransposed(s, head)
		w.back.columns(2*h, h).packTransposed(s, head[streams*h*h:])
	}
	w.itemBack.packTransposed(s, head[item*h*h:])
	w.sumCombinations(s, w.starts, head[4*h*h:], w.params.ts, w.params.ti)
	if shape.Floor {
		w.packFloor()
	}
}

// joinOf returns the H rows of Wo that multiply one input of the head. Pass student, skill or item for that LSTM's
// output, or pass the constant streams for the question embedding.
func (w *weights) joinOf(s tiles, part int) matrix {
	return w.join.rows(s, part*w.starts.width, w.starts.width)
}

// packFloor computes w.fresh from starts and rhythm.
func (w *weights) packFloor() {
	for row, itemGap := range []int{0, unknownItem} {
		for u, start := range w.starts.at(itemGap) {
			w.fresh.at(row)[u] = start + w.rhythm.at(0)[u]
		}
	}
}

// freshStart returns the address of the initial values of a new student's head.
func (w *weights) freshStart(hiddenItem bool) unsafe.Pointer {
	if hiddenItem {
		return w.fresh.address(1)
	}
	return w.fresh.address(0)
}

// sumCombinations writes the row (a + b) + c for each combination of rows of a, b and c. The row of c varies fastest.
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
