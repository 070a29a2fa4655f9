package cpu

import (
	"slices"
	"unsafe"

	"cohort/kernels/vector"
)

// Lane computes predictions for several sequences at once, one per matrix row, and keeps only the state of the latest
// step. Rows are independent, so a sequence may start while others are running. A Lane is not safe for concurrent use.
type Lane struct {
	p       *Predictor
	t       thread                // used to compute products
	starts  [slots]unsafe.Pointer // per row, the initial values of the current product
	z       []float32             // [slots][gq]: pre-activations
	gates   []float32             // [np]: Forward must write the gates somewhere, but they are never read
	tc      []float32             // [hp]: Forward's output tanh c, which is never read
	layers  []laneLayer
	current int // which of the two laneLayer.c buffers holds the latest step

	sigmoids vector.Sigmoids

	runs       [slots]*Run // the run in each row
	step       [slots]int  // per row, the index of the next interaction in Run.In
	active     int         // number of rows in use
	continuing int         // rows below this index have a state; the others are at their first step
}

// laneLayer is the state of a layer, by row.
type laneLayer struct {
	h []float32    // [slots][hq]
	c [2][]float32 // double buffer: the latest step and the step being computed
}

// NewLane returns a lane that predicts with p.
func NewLane(p *Predictor) *Lane {
	d := p.e.d
	l := &Lane{
		p: p, t: thread{e: p.e}, z: make([]float32, slots*d.gq), gates: make([]float32, d.np), tc: make([]float32, d.hp),
		layers: make([]laneLayer, d.Layers),
	}
	for k := range l.layers {
		units := func() []float32 { return make([]float32, slots*d.hq) }
		l.layers[k] = laneLayer{h: units(), c: [2][]float32{units(), units()}}
	}
	return l
}

// All checks the runs and then executes them, longest first. It returns the first error from Check or, if there is
// none, the error of the first run that failed.
func (l *Lane) All(runs []*Run) error {
	for _, r := range runs {
		if err := l.p.Check(r); err != nil {
			return err
		}
	}
	queue := slices.Clone(runs)
	slices.SortStableFunc(queue, func(a, b *Run) int { return len(b.In) - len(a.In) })
	next := func() (r *Run) {
		if len(queue) > 0 {
			r = queue[0]
			queue = queue[1:]
		}
		return r
	}
	if err := l.Serve(next, func(*Run) {}); err != nil {
		return err
	}
	for _, r := range runs {
		if r.Err != nil {
			return r.Err
		}
	}
	return nil
}

// Serve executes the runs that next returns, which must have passed Check. It calls next whenever a slot is free, so a
// new run does not wait for the others, and it calls done for each finished run. It returns when next returns nil and
// no run is active. Both functions are called on the caller's goroutine, between steps.
func (l *Lane) Serve(next func() *Run, done func(*Run)) error {
	if !vector.FloatModeIsRight() {
		return vector.ErrFloatMode
	}
	for {
		for l.active < slots {
			r := next()
			if r == nil {
				break
			}
			if len(r.In) == 0 {
				l.finishEmpty(r)
				done(r)
				continue
			}
			l.admit(r)
		}
		if l.active == 0 {
			return nil
		}
		l.advance()
		l.removeFinished(done)
	}
}

// finishEmpty computes the predictions of a run without interactions.
func (l *Lane) finishEmpty(r *Run) {
	h := l.p.initialH
	if r.From != nil {
		h = r.From[2*(l.p.e.d.Layers-1)*l.p.e.d.hp:]
		if r.To != nil {
			copy(r.To, r.From)
		}
	}
	l.setLogits(r, h)
}

// admit assigns a row to a run. It keeps the rows that already have a state ahead of the rows that are at their first
// step.
func (l *Lane) admit(r *Run) {
	row := l.active
	l.active++
	l.runs[row] = r
	l.step[row] = 0
	if r.From == nil {
		return
	}
	l.runs[row] = l.runs[l.continuing]
	l.runs[l.continuing] = r
	row = l.continuing
	l.continuing++
	d := l.p.e.d
	for k := range 2 * len(l.layers) {
		copy(l.stateRow(k, row), r.From[k*d.hp:][:d.hp])
	}
	l.predictAsked(row)
}

// stateRow returns part k of a row's state: h of layer 0, c of layer 0, h of layer 1, and so on.
func (l *Lane) stateRow(k, row int) []float32 {
	d := l.p.e.d
	s := &l.layers[k/2]
	if k%2 == 0 {
		return s.h[row*d.hq:][:d.hp]
	}
	return s.c[l.current][row*d.hq:][:d.hp]
}

// predictAsked sets Run.Before for the row's next step, if Run.Ask requests a prediction at that step.
func (l *Lane) predictAsked(row int) {
	r := l.runs[row]
	t := l.step[row]
	if t < len(r.Ask) && r.Ask[t] >= 0 {
		l.p.setLogit(r, l.topOutput(row), r.Ask[t], &r.Before[t])
	}
}

// topOutput returns h of the last layer for a row.
func (l *Lane) topOutput(row int) []float32 { return l.stateRow(2*(l.p.e.d.Layers-1), row) }

// advance computes the next step of all rows.
func (l *Lane) advance() {
	d := l.p.e.d
	for k := range l.layers {
		s := &l.layers[k]
		w := &l.p.e.w.layers[k]
		if k > 0 {
			for row := range l.active {
				l.starts[row] = unsafe.Pointer(&w.bias[0])
			}
			l.t.product(product{
				rows: l.active, k: d.Hidden, a: l.layers[k-1].h, aRow: d.hq,
				b: w.input.forward, start: l.starts[:], c: l.z, cRow: d.gq,
			})
		}
		for row := range l.continuing {
			l.starts[row] = unsafe.Pointer(l.chainStart(k, row))
		}
		l.t.product(product{
			rows: l.continuing, k: d.Hidden, a: s.h, aRow: d.hq,
			b: w.recurrent.forward, start: l.starts[:], c: l.z, cRow: d.gq,
		})
		for row := range l.active {
			l.activate(k, row)
		}
	}
	l.current = 1 - l.current
	l.continuing = l.active
}

// chainStart returns a row's input term in layer k, to which the recurrent product h·U is added. In layer 0 the term is
// a row of weights.table. In other layers it is B + x·Wx, in l.z.
func (l *Lane) chainStart(k, row int) *float32 {
	if k > 0 {
		return &l.z[row*l.p.e.d.gq]
	}
	table := &l.p.e.w.table
	return &table.data[table.Find(l.runs[row].In[l.step[row]])*table.width]
}

// activate computes the gates and the state of a row in layer k from its pre-activations.
func (l *Lane) activate(k, row int) {
	d := l.p.e.d
	s := &l.layers[k]
	at := row * d.hq
	args := &l.t.forwards
	*args = vector.ForwardArgs{
		Z: &l.z[row*d.gq], Stride: 4 * d.hp, N: d.hp, Gates: &l.gates[0],
		C: &s.c[1-l.current][at], Tc: &l.tc[0], H: &s.h[at],
	}
	if row < l.continuing {
		args.Before = &s.c[l.current][at]
	} else {
		args.Z = l.chainStart(k, row)
	}
	l.p.e.ops.Forward(args)
}

// removeFinished increments each row's step counter. For each run that has finished, it stores the results, moves the
// last active row into the freed row, and calls done.
func (l *Lane) removeFinished(done func(*Run)) {
	for row := 0; row < l.active; {
		r := l.runs[row]
		l.step[row]++
		if l.step[row] < len(r.In) {
			l.predictAsked(row)
			row++
			continue
		}
		l.setLogits(r, l.topOutput(row))
		for k := 0; r.To != nil && k < 2*len(l.layers); k++ {
			copy(r.To[k*l.p.e.d.hp:], l.stateRow(k, row))
		}
		l.active--
		l.continuing = l.active
		for k := range 2 * len(l.layers) {
			copy(l.stateRow(k, row), l.stateRow(k, l.active))
		}
		l.runs[row] = l.runs[l.active]
		l.step[row] = l.step[l.active]
		l.runs[l.active] = nil
		done(r)
	}
}
