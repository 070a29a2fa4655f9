package rekt

import (
	"fmt"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// step is the gradients of a step: sums of all members, in fixed point, and their mean. Only the
// skills and items of the step's answers have rows.
type step struct {
	StepRows
	data      []int64 // the sums; then the counters
	sums      view[int64]
	room      []float32 // of mean
	mean      []float32 // behind a row of zeros, the gradient of skills that do not occur
	gradients []int32   // of each skill, its row of the mean, or -1
	order     []int32   // 0, 1, 2 …
	gradient  view[float32]
}

func newStep(s kernels.Shape) step {
	return step{StepRows: NewStepRows(s), gradients: make([]int32, s.Skills)}
}

// assignRows gives a row to what occurs in the sequences.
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

// sums are the gradients of one thread, laid out as those of the step, with two exceptions: the matrices of
// the LSTMs and Wo are in panels, see addOuter, and Ei has rows only for the items of the thread's own sequences.
type sums struct {
	view[int64]
	items    kernels.Places // the rows of Ei
	data     []int64
	counters []int64
}

// reset lays the sums out for the thread's part of a step's sequences and sets them to zero.
func (s *sums) reset(of *step, seqs []kernels.Sequence, part []int) {
	s.items.Clear()
	s.items.Add(0)
	for _, k := range part {
		for _, id := range seqs[k].Items {
			if int(id) <= of.shape.Items {
				s.items.Add(id)
			}
		}
	}
	s.data = vector.Resize(s.data, len(of.data)-len(of.sums.ei)+len(s.items.IDs)*of.shape.Hidden)
	clear(s.data)
	s.view, s.counters = viewRows(of.shape, len(of.skills.IDs), len(s.items.IDs), s.data), s.data[len(s.data)-kernels.CountLen:]
}

// total sets share k of the step's sums to those of all threads.
func (s *step) total(threads []*thread, k int) {
	n, h, tiles := len(threads), s.shape.Hidden, threads[0].e.tiles
	rest := len(s.sums.es) + len(s.sums.ei) + len(s.sums.a) + streams*len(s.sums.lstm[0]) + 4*h*h
	counters := len(s.data) - kernels.CountLen
	s.totalItems(threads, k)
	for i, t := range threads {
		from := &t.sums
		tiles.addShare(s.sums.es, from.es, k, n, i == 0)
		tiles.addShare(s.sums.a, from.a, k, n, i == 0)
		for stream := range s.sums.lstm {
			tiles.addPanels(s.sums.lstm[stream], from.lstm[stream], 4*h, k, n, i == 0)
		}
		tiles.addPanels(s.sums.head[:4*h*h], from.head, h, k, n, i == 0)
		tiles.addShare(s.data[rest:counters], from.data[rest-len(s.sums.ei)+len(from.ei):], k, n, i == 0)
	}
	if k > 0 {
		return
	}
	clear(s.data[counters:])
	for _, t := range threads {
		for c, n := range t.sums.counters {
			s.data[counters+c] += n
		}
	}
}

// totalItems sets share k of the step's rows of Ei to the sums of all threads.
func (s *step) totalItems(threads []*thread, k int) {
	h, ops := s.shape.Hidden, threads[0].e.tiles.ops
	first, end := len(s.items.IDs)*k/len(threads), len(s.items.IDs)*(k+1)/len(threads)
	clear(s.sums.ei[first*h : end*h])
	for _, t := range threads {
		for from, id := range t.sums.items.IDs {
			if to := s.items.Find(id); first <= to && to < end {
				vector.AddThreadSums(ops, s.sums.ei[to*h:][:h], t.sums.ei[from*h:], false)
			}
		}
	}
}

// addShare adds share k of n of a thread's sums to those of the step; if fresh, it sets them.
func (s tiles) addShare(to, from []int64, k, n int, fresh bool) {
	first, end := len(to)*k/n, len(to)*(k+1)/n
	vector.AddThreadSums(s.ops, to[first:end], from[first:end], fresh)
}

// addPanels is addShare for a matrix of so many columns, which the thread has in panels.
func (s tiles) addPanels(to, from []int64, columns, k, n int, fresh bool) {
	count, panel := len(to)/columns, s.columns
	for row := count * k / n; row < count*(k+1)/n; row++ {
		for at := 0; at < columns; at += panel {
			vector.AddThreadSums(s.ops, to[row*columns+at:][:panel], from[at*count+row*panel:], fresh)
		}
	}
}

// Begin begins a step on the sequences of all members: it loads the weights p. The moments of Adam are
// for other architectures.
func (e *Engine) Begin(p *kernels.Params, _, _ []float32, seqs []kernels.Sequence) error {
	if err := e.Load(p); err != nil {
		return err
	}
	if err := e.checkSequences(seqs); err != nil {
		return err
	}
	e.step.assignRows(seqs)
	return nil
}

// Counters returns the counters: this member's after Gradients, those of all members after Reduce.
func (e *Engine) Counters() []int64 { return e.step.data[len(e.step.data)-kernels.CountLen:] }

// Reduce adds the members' sums up and computes the mean gradient.
func (e *Engine) Reduce(r kernels.Reduction) error {
	r.Start(e.step.data)
	if err := r.Wait(); err != nil {
		return err
	}
	answers := e.Counters()[kernels.CountAnswers]
	if answers <= 0 {
		return fmt.Errorf("rekt: cannot average the gradient: the step has %d answers", answers)
	}
	s, scale, n := &e.step, kernels.Scale(answers), e.pool.Threads()
	err := e.pool.Run(func(k int) error {
		from, end := len(s.mean)*k/n, len(s.mean)*(k+1)/n
		if !e.tiles.ops.Mean(s.mean[from:end], s.data[from:end], scale) {
			return &kernels.NonFiniteError{Tensor: "a gradient", Step: -1}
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
	s, h := &e.step, e.shape.Hidden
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

// pull is the factor of an item's embedding in its own gradient: it draws embeddings that few
// answers move towards 0.
const pull = float32(1e-5)

// Update applies Adam to the parameters theta, with their moments m and v. Rows of items that do not
// occur in the step stay as they are.
func (e *Engine) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, _ bool) error {
	if n := e.shape.ParamCount(); len(p.Data) != n || len(m) != n || len(v) != n {
		return errShape // assembly would write beyond them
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
		e.updateRows(p.Data[items:], m[items:], v[items:], s.gradient.ei, s.items.IDs, s.order, scalars, pull, k, n)
		from, end := len(grad)*k/n, len(grad)*(k+1)/n
		e.tiles.ops.Adam(p.Data[rest+from:rest+end], m[rest+from:], v[rest+from:], grad[from:end], &scalars)
		return nil
	})
}

// Settle does nothing: no update is deferred.
func (e *Engine) Settle(*kernels.Params, []float32, []float32) error { return nil }

// updateRows updates share k of n of the rows of an embedding: those with the numbers in ids, by the rows of the mean
// gradient with the numbers in grads. pull is the factor of a row in its own gradient.
func (e *Engine) updateRows(theta, m, v, grad []float32, ids, grads []int32, s vector.AdamScalars, pull float32, k, n int) {
	from, end := len(ids)*k/n, len(ids)*(k+1)/n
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
