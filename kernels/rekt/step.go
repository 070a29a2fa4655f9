package rekt

import (
	"fmt"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// step holds the gradients of a step: the fixed-point sums of all members, and their mean. Only the skills and items in
// the step's answers have rows.
type step struct {
	StepRows
	data      []int64 // the sums, followed by the counters
	sums      view[int64]
	room      []float32 // a row of zeros, followed by mean
	mean      []float32 // the mean gradient; row -1 is all zeros, and is the gradient of skills that are not in the step
	gradients []int32   // each skill's row in mean, or -1
	order     []int32   // 0, 1, 2 …
	gradient  view[float32]
	panels    []panels // layout of the threads' sums

	prefetched int32 // keeps the compiler from removing the loads of prefetchSequences
}

func newStep(s kernels.Shape) step {
	return step{StepRows: NewStepRows(s), gradients: make([]int32, s.Skills), panels: panelsOf(s.Hidden)}
}

// assignRows assigns a row to each skill and item in the sequences.
func (s *step) assignRows(seqs []kernels.Sequence) {
	s.Assign(seqs)
	s.data = vector.Resize(s.data, s.Len())
	s.sums = s.viewOf(s.data)
	h := s.shape.Hidden
	s.room = vector.Resize(s.room, h+s.Len()-kernels.CountLen)
	clear(s.room[:h])
	s.mean = s.room[h:]
	for id := range s.gradients {
		s.gradients[id] = int32(s.skills.Find(int32(id)))
	}
	for n := len(s.order); n < max(s.shape.Skills, len(s.items.IDs)); n++ {
		s.order = append(s.order, int32(n))
	}
	s.gradient = viewRows(s.shape, len(s.skills.IDs), len(s.items.IDs), s.mean)
}

func (s *step) viewOf(data []int64) view[int64] {
	return viewRows(s.shape, len(s.skills.IDs), len(s.items.IDs), data)
}

// Begin starts a step on the sequences of all members and loads the weights p. It ignores the Adam moments, which only
// other architectures need.
func (e *Engine) Begin(p *kernels.Params, _, _ []float32, seqs []kernels.Sequence) error {
	return e.load(p, func() error {
		e.step.prefetched = prefetchSequences(seqs)
		if err := e.step.Check(seqs); err != nil {
			return err
		}
		e.step.assignRows(seqs)
		return nil
	})
}

// prefetchSequences reads an id from each cache line of the sequences, and returns their sum. A step's sequences are scattered in
// memory. These loads overlap, whereas the loops of Check would wait for one cache miss after another.
func prefetchSequences(seqs []kernels.Sequence) (sum int32) {
	const idsPerLine = 16
	for k := range seqs {
		q := &seqs[k]
		n := min(len(q.In), len(q.Ask), len(q.Items))
		for t := 0; t < n; t += idsPerLine {
			sum += q.In[t] + q.Ask[t] + q.Items[t]
		}
	}
	return sum
}

// Counters returns this member's counters after Gradients, and the totals of all members after Reduce.
func (e *Engine) Counters() []int64 { return e.step.data[len(e.step.data)-kernels.CountLen:] }

// sumOverMembers sums v across the members. The engine has no work to overlap with this, so it uses r's Sum method if
// there is one, which needs no background goroutine.
func sumOverMembers(r kernels.Reduction, v []int64) error {
	if direct, ok := r.(interface{ Sum(v []int64) error }); ok {
		return direct.Sum(v)
	}
	r.Start(v)
	return r.Wait()
}

// Reduce adds the members' sums up and computes the mean gradient.
func (e *Engine) Reduce(r kernels.Reduction) error {
	if err := sumOverMembers(r, e.step.data); err != nil {
		return err
	}
	answers := e.Counters()[kernels.CountAnswers]
	if answers <= 0 {
		return fmt.Errorf("rekt: cannot average the gradient: the step has %d answers", answers)
	}
	s := &e.step
	scale := kernels.Scale(answers)
	n := e.pool.Threads()
	err := e.pool.Run(func(k int) error {
		for _, r := range s.shares(k, n) {
			if !e.tiles.ops.Mean(s.mean[r[0]:r[1]], s.data[r[0]:r[1]], scale) {
				return &kernels.NonFiniteError{Tensor: "a gradient", Step: -1}
			}
		}
		return nil
	})
	if err == nil {
		s.deriveForgetting(&e.w.params)
	}
	return err
}

// Norm returns the L2 norm of the mean gradient.
func (e *Engine) Norm() (float64, error) {
	s := &e.step
	h := e.shape.Hidden
	return kernels.Norm(func(yield func(int, []float32) bool) {
		for at, id := range s.skills.IDs {
			if !yield(int(id)*h, s.gradient.es[at*h:][:h]) {
				return
			}
		}
		for at, id := range s.items.IDs {
			if !yield((e.shape.Skills+int(id))*h, s.gradient.ei[at*h:][:h]) {
				return
			}
		}
		yield((e.shape.Skills+e.shape.Items+1)*h, s.mean[len(s.gradient.es)+len(s.gradient.ei):])
	}), nil
}

// itemL2 is the L2 regularisation coefficient of the item embeddings. It pulls the embeddings of rarely answered items
// towards 0.
const itemL2 = float32(1e-5)

// Update applies Adam to the parameters p and their moments m and v. Rows of items that do not occur in the step are
// unchanged.
func (e *Engine) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, _ bool) error {
	if n := e.shape.ParamCount(); len(p.Data) != n || len(m) != n || len(v) != n {
		return errShape // the assembly would write out of bounds
	}
	s := &e.step
	if a.Shrink != 0 {
		for k := range s.mean {
			s.mean[k] *= a.Shrink
		}
	}
	scalars := vector.ScalarsOf(a)
	items := e.shape.Skills * e.shape.Hidden // where Ei begins
	rest := (e.shape.Skills + e.shape.Items + 1) * e.shape.Hidden
	grad := s.mean[len(s.gradient.es)+len(s.gradient.ei):]
	return e.pool.Run(func(k int) error {
		n := e.pool.Threads()
		e.updateRows(p.Data, m, v, s.mean, s.order[:e.shape.Skills], s.gradients, scalars, 0, k, n)
		e.updateRows(p.Data[items:], m[items:], v[items:], s.gradient.ei, s.items.IDs, s.order, scalars, itemL2, k, n)
		from, end := shareOf(len(grad), k, n)
		e.tiles.ops.Adam(p.Data[rest+from:rest+end], m[rest+from:], v[rest+from:], grad[from:end], &scalars)
		return nil
	})
}

// Settle does nothing: no update is deferred.
func (e *Engine) Settle(*kernels.Params, []float32, []float32) error { return nil }

// updateRows applies Adam to thread k's share of the embedding rows in ids; n is the number of threads. The gradient of
// row ids[i] is row grads[i] of grad. The argument pull is the L2 regularisation coefficient.
func (e *Engine) updateRows(theta, m, v, grad []float32, ids, grads []int32, s vector.AdamScalars, pull float32, k, n int) {
	from, end := shareOf(len(ids), k, n)
	if from == end {
		return
	}
	h := e.shape.Hidden
	of := func(data []float32) vector.RowSet { return rows{h, data}.by(ids[from:]) }
	e.tiles.ops.AdamRows(&vector.AdamRowsArgs{
		Rows: end - from, Groups: h / vector.GroupUnits, Theta: of(theta), M: of(m), V: of(v), Grad: rows{h, grad}.by(grads[from:]),
		AdamScalars: s, Pull: pull,
	})
}
