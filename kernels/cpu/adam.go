package cpu

import (
	"cohort/kernels"
	"cohort/kernels/vector"
)

// table holds a tensor that has sparse gradients (E, Wout or Bout), together with its Adam moments.
type table struct {
	theta, m, v []float32
	width       int
	applied     []int32 // per row, the number of updates in Engine.deferred already applied
}

// Adam updates the parameters theta and their moments m and v with the mean gradient grad, which it may scale in place.
// The argument absent says when to update the rows that grad does not include. Deferring those updates is faster,
// because a row then receives several of them while it is in the L1 cache.
func (e *Engine) Adam(theta, m, v []float32, grad *kernels.Gradient, a kernels.AdamStep, absent kernels.Absent) error {
	if grad.Shape != e.d.Shape {
		return errShape
	}
	if err := e.beginUpdate(theta, m, v); err != nil {
		return err
	}
	if a.Shrink != 0 {
		for k := range grad.Data {
			grad.Data[k] *= a.Shrink
		}
	}
	e.call.gradient = grad
	e.call.adam = vector.ScalarsOf(a)
	e.call.absent = absent
	if err := e.runPhase(adamTask); err != nil || absent == kernels.AbsentNever {
		return err
	}
	e.deferred = append(e.deferred, vector.ScalarsOf(a))
	if absent == kernels.AbsentLater {
		return nil
	}
	return e.Settle(theta, m, v)
}

// CatchUp applies the deferred Adam updates to the parameter rows that the next step will read, as listed in g. theta,
// m and v must be the slices passed to the last call to Adam.
func (e *Engine) CatchUp(theta, m, v []float32, g *kernels.Sums) error {
	if g.Shape != e.d.Shape {
		return errShape
	}
	if err := e.beginUpdate(theta, m, v); err != nil || len(e.deferred) == 0 {
		return err
	}
	e.call.stale = e.parameterRows(g)
	return e.runPhase(catchUpTask)
}

// parameterRows returns the rows of E that g's interaction ids use, and the head rows that its question ids use.
func (e *Engine) parameterRows(g *kernels.Sums) [2][]int32 {
	ids := [2][]int32{g.Rows, g.Asked}
	if e.d.Kinds > 0 {
		e.partRows[0] = kernels.PartsOf(g.Rows, e.partRows[0][:0], e.d.EmbedParts)
		ids[0] = e.partRows[0]
	}
	if e.d.Levels > 0 {
		e.partRows[1] = kernels.PartsOf(g.Asked, e.partRows[1][:0], e.d.HeadParts)
		ids[1] = e.partRows[1]
	}
	return ids
}

// Settle applies all deferred updates. theta, m and v must be the slices passed to the last call to Adam.
func (e *Engine) Settle(theta, m, v []float32) error {
	if err := e.beginUpdate(theta, m, v); err != nil || len(e.deferred) == 0 {
		return err
	}
	if err := e.runPhase(applyDeferredTask); err != nil {
		return err
	}
	e.deferred = e.deferred[:0]
	for _, t := range e.call.tables {
		clear(t.applied)
	}
	return nil
}

// beginUpdate stores the parameters and moments in e.call. It returns an error if a slice has the wrong length.
func (e *Engine) beginUpdate(theta, m, v []float32) error {
	d := e.d
	if n := d.ParamCount(); len(theta) != n || len(m) != n || len(v) != n {
		return errShape // the assembly would write out of bounds
	}
	e.call = call{}
	for k, data := range [][]float32{theta, m, v} {
		e.call.state[k] = kernels.Params{Shape: d.Shape, Data: data}
	}
	p := &e.call.state[0]
	q := &e.call.state[1]
	r := &e.call.state[2]
	e.call.tables = [3]table{
		{p.E(), q.E(), r.E(), d.RowWidth(), e.applied[0]},
		{p.Wout(), q.Wout(), r.Wout(), d.Hidden, e.applied[1]},
		{p.Bout(), q.Bout(), r.Bout(), 1, e.applied[2]},
	}
	return nil
}

// adamTask updates thread k's share of the LSTM layers and of the rows in the gradient. It applies each row's deferred
// updates first.
func adamTask(e *Engine, k int, _ *thread) error {
	c := &e.call
	n := len(e.threads)
	g := c.gradient
	theta := &c.state[0]
	m := &c.state[1]
	v := &c.state[2]
	from, to := shareOf(len(g.LSTM()), k, n)
	e.ops.Adam(theta.LSTM()[from:to], m.LSTM()[from:to], v.LSTM()[from:to], g.LSTM()[from:to], &c.adam)
	for i, grad := range [][]float32{g.E(), g.Wout(), g.Bout()} {
		t := &c.tables[i]
		ids := [...][]int32{g.Rows, g.Asked, g.Asked}[i]
		first, last := shareOf(len(ids), k, n)
		for at := first; at < last; at++ {
			e.applyDeferred(t, int(ids[at]))
			e.adamRow(t, int(ids[at]), grad[at*t.width:][:t.width], &c.adam)
			if c.absent != kernels.AbsentNever {
				t.applied[ids[at]]++
			}
		}
	}
	return nil
}

// catchUpTask applies the deferred updates to thread k's share of the rows in e.call.stale.
func catchUpTask(e *Engine, k int, _ *thread) error {
	c := &e.call
	for i := range c.tables {
		ids := [...][]int32{c.stale[0], c.stale[1], c.stale[1]}[i]
		first, last := shareOf(len(ids), k, len(e.threads))
		for _, id := range ids[first:last] {
			e.applyDeferred(&c.tables[i], int(id))
		}
	}
	return nil
}

// applyDeferredTask applies the deferred updates to thread k's share of all rows.
func applyDeferredTask(e *Engine, k int, _ *thread) error {
	for i := range e.call.tables {
		t := &e.call.tables[i]
		first, last := shareOf(len(t.applied), k, len(e.threads))
		for row := first; row < last; row++ {
			e.applyDeferred(t, row)
		}
	}
	return nil
}

// applyDeferred applies a row's pending updates, each with a zero gradient.
func (e *Engine) applyDeferred(t *table, row int) {
	for n := &t.applied[row]; int(*n) < len(e.deferred); *n++ {
		e.adamRow(t, row, e.zeros[:t.width], &e.deferred[*n])
	}
}

// adamRow updates one row of a table.
func (e *Engine) adamRow(t *table, row int, grad []float32, a *vector.AdamScalars) {
	from, to := row*t.width, (row+1)*t.width
	e.ops.Adam(t.theta[from:to], t.m[from:to], t.v[from:to], grad, a)
}
