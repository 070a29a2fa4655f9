package cuda

import "cohort/kernels"

// layerArgs returns the arguments that the forward and the backward kernel of layer l have in
// common.
func (e *Engine) layerArgs(l int) layerArgs {
	s := &e.layers[l]
	w := &e.wave
	return layerArgs{
		u:     e.paramPointer(func(p *kernels.Params) []float32 { return p.U(l) }),
		cells: w.at(w.cells), first: w.at(w.ticks), gates: s.gates.at, c: s.c.at, tc: s.tc.at,
		hidden: int32(e.Hidden), units: int32(e.form.units),
	}
}

// hasTableBelow returns 1 for layer 0, which reads its input from the table, and 0 for other layers.
func hasTableBelow(l int) int64 {
	if l == 0 {
		return 1
	}
	return 0
}

// forward computes the state of all layers for the wave.
func (e *Engine) forward(d kernels.Dropout) {
	w := &e.wave
	for l := range e.layers {
		s := &e.layers[l]
		for _, b := range []*Buffer{&s.c, &s.tc, &s.h} {
			e.Reserve(b, w.rows*e.Hidden, 4)
		}
		start := e.table.at
		starts := w.at(w.places)
		gates := e.Reserve(&s.gates, w.rows*e.Width(), 4)
		if l > 0 {
			start = gates
			starts = 0
			e.product(product{
				a: e.output(l-1, d).at, b: e.paramPointer(func(p *kernels.Params) []float32 { return p.Wx(l) }),
				start: e.paramPointer(func(p *kernels.Params) []float32 { return p.B(l) }),
				c:     gates, rows: w.rows, depth: e.Hidden, width: e.Width(), bf16: true,
			})
		}
		if e.form.cluster > 0 {
			f := e.form
			Launch(e.Queue, f.kernel("forward"), f.cluster*w.clusters, f.threads(), f.forwardShared(e.Hidden),
				forwardArgs{e.layerArgs(l), start, s.h.at, hasTableBelow(l)})
		} else {
			e.forwardSteps(l, start, starts)
		}
		if d.Rate > 0 {
			e.applyDropout(e.Reserve(&s.hd, w.rows*e.Hidden, 4), s.h.at, 0, 0, l, d)
		}
	}
}

// output returns layer l's h after dropout.
func (e *Engine) output(l int, d kernels.Dropout) *Buffer {
	if d.Rate > 0 {
		return &e.layers[l].hd
	}
	return &e.layers[l].h
}

// applyDropout copies the wave's rows from one buffer to another, and applies layer l's dropout. If froms is not 0, it
// points to the index of each row's source row. If factor is not 0, it points to a multiplier for each row.
func (e *Engine) applyDropout(to, from, froms, factor Pointer, l int, d kernels.Dropout) {
	w := &e.wave
	args := scaleArgs{
		to: to, from: from, froms: froms, factor: factor, ids: w.at(w.ids), steps: w.at(w.steps),
		rows: int32(w.rows), width: int32(e.Hidden),
	}
	if d.Rate > 0 {
		args.drop = dropArgs{d.Seed, kernels.PurposeDropout + uint32(l), d.Epoch, d.DropThreshold(), d.Gain(), 1}
	}
	LaunchEach(e.Queue, "scale_rows", w.rows*((e.Hidden+3)/4), args)
}

// backward runs the backward pass, starting from the loss derivatives in e.dz. It overwrites the gates of all layers
// with their gradients, and adds the layers' weight gradients to the sums on the device.
func (e *Engine) backward(d kernels.Dropout, g *kernels.Sums) {
	w := &e.wave
	head := e.Reserve(&e.slopes, w.rows*e.Hidden, 4)
	e.applyDropout(head, e.wout.at, w.at(w.asks), e.dz.at, e.Layers-1, d)
	for l := e.Layers - 1; l >= 0; l-- {
		s := &e.layers[l]
		sums := e.sumPointer(g, g.T())
		places := w.at(w.places)
		if l > 0 {
			sums = e.sumPointer(g, g.B(l))
			places = 0
		}
		if e.form.cluster > 0 {
			f := e.form
			Launch(e.Queue, f.kernel("backward"), f.cluster*w.clusters, f.threads(), f.backwardShared(e.Hidden),
				backwardArgs{e.layerArgs(l), head, sums, w.at(w.ids), w.at(w.steps), e.errorMark(), hasTableBelow(l)})
		} else {
			e.backwardSteps(l, head, sums, places)
		}
		outer := outer{
			a: s.h.at, b: s.gates.at, runs: w.at(w.runs), groupsAt: w.at(w.groups), groups: min(e.groups, len(w.seqs)),
			sums: e.sumPointer(g, g.U(l)), worst: e.errorMark(),
			step: -1, height: e.Hidden, width: e.Width(), tensor: tensorU, bf16: true,
		}
		e.outer(outer)
		if l == 0 {
			break
		}
		outer.a = e.output(l-1, d).at
		outer.runs = w.at(w.below)
		outer.sums = e.sumPointer(g, g.Wx(l))
		outer.tensor = tensorWx
		e.outer(outer)
		e.product(product{
			a: s.gates.at, b: e.paramPointer(func(p *kernels.Params) []float32 { return p.Wx(l) }),
			c: head, rows: w.rows, depth: e.Width(), width: e.Hidden, gated: true, bf16: true,
		})
		if d.Rate > 0 {
			e.applyDropout(head, head, 0, 0, l-1, d)
		}
	}
}
