package cuda

import (
	"fmt"
	"slices"

	"cohort/kernels"
)

// DeriveShare computes this member's share of the gradients in kernels.Derived. rank is this member's index, and size
// is the number of members. The other members' shares of the output are set to zero, so all members' outputs add up to
// the complete result. It reads only g.T, so the rest of g may still be changing. It uses the parameters of the last
// Load. If g.Stays is set, the result stays on the device and the output argument is only resized and zeroed.
func (e *Engine) DeriveShare(p *kernels.Params, g *kernels.Sums, rank, size int, to *kernels.Derived) error {
	if err := e.checkSums(g); err != nil {
		return err
	}
	to.Reset(e.Shape, len(g.Rows))
	derived := e.Reserve(&e.derived, len(to.Data), 8)
	e.Fill(derived, 0, 8*len(to.Data))
	if !g.Stays {
		Write(e.Queue, e.Reserve(&e.sums, len(g.Data), 8), g.T())
	}
	runs := kernels.ShareBlocks(g.Rows, rank, size, nil)
	if e.Direct() || len(runs) == 0 {
		return e.takeError()
	}
	first := runs[0].First
	rows := runs[len(runs)-1].End - first
	e.Fill(e.errorMark(), 0xff, 8)
	e.writeMaps(g.Rows, g.Asked)
	e.gatherEmbeddings()
	slopes := e.Reserve(&e.slopes, rows*(e.Width()+e.Embed), 4)
	table := e.sumPointer(g, g.T()[first*e.Width():])
	LaunchEach(e.Queue, "mean_entries", rows*e.Width(),
		meanArgs{slopes, table, e.errorMark(), 1 / kernels.FixedOne, int64(rows * e.Width())})
	wx := e.paramPointer(func(p *kernels.Params) []float32 { return p.Wx(0) })
	embeds := slopes + Pointer(4*rows*e.Width())
	e.product(product{a: slopes, b: wx, c: embeds, rows: rows, depth: e.Width(), width: e.Embed, gated: true})
	at := func(part []int64) Pointer { return derived + Pointer(8*(cap(to.Data)-cap(part))) }
	LaunchEach(e.Queue, "door_entries", rows*e.Embed,
		fixedArgs{at(to.E()[first*e.Embed:]), embeds, e.errorMark(), int64(rows * e.Embed)})
	lists := make([]int32, 0, 6*len(runs))
	for _, r := range runs {
		lists = append(lists, int32(r.First), int32(r.First-first), int32(r.End-r.First), 0)
	}
	groups := min(e.groups, len(runs))
	for k := range groups + 1 {
		lists = append(lists, int32(k*len(runs)/groups))
	}
	base := e.Reserve(&e.ints, len(lists), 4)
	Write(e.Queue, base, lists)
	e.outer(outer{
		a: e.embedded.at, b: slopes, runs: base, groupsAt: base + Pointer(16*len(runs)), groups: groups,
		sums: at(to.Wx()), step: 1, height: e.Embed, width: e.Width(), tensor: summed,
	})
	LaunchEach(e.Queue, "scatter_rows", rows*e.Width(),
		scatterArgs{to: at(to.B()), from: table, n: int32(rows), width: int32(e.Width())})
	if !g.Stays {
		Read(e.Queue, to.Data, derived)
	}
	if err := e.takeError(); err != nil {
		return err
	}
	return e.rangeError()
}

// checkSums returns an error if the shape of g differs from the engine's, or if no parameters are loaded.
func (e *Engine) checkSums(g *kernels.Sums) error {
	switch {
	case g.Shape != e.Shape || len(g.Data) != g.Len():
		return errShape
	case e.model.host == nil:
		return errNotLoaded
	}
	return nil
}

// Mean computes the mean gradient of a step. The argument derived is the output of DeriveShare. Both g and derived must
// already be summed across the members. The gradient stays on the device for Norm and Adam, and out receives only the
// row ids.
func (e *Engine) Mean(g *kernels.Sums, derived *kernels.Derived, out *kernels.Gradient) error {
	if err := e.checkSums(g); err != nil {
		return err
	}
	if derived.Shape != e.Shape || derived.Rows != len(g.Rows) || len(derived.Data) != derived.Len() {
		return errShape
	}
	answers := g.Counters()[kernels.CountAnswers]
	if answers <= 0 {
		return fmt.Errorf("cuda: cannot average the gradient: the step has %d answers", answers)
	}
	out.Reset(g)
	if !g.Stays {
		Write(e.Queue, e.sums.at, g.Data)
		Write(e.Queue, e.derived.at, derived.Data)
	}
	e.writeMaps(g.Rows, g.Asked)
	n := e.ParamCount()
	whole := e.Reserve(&e.whole, n, 8)
	grad := e.Reserve(&e.model.Grad, n, 4)
	e.Fill(whole, 0, 8*n)
	e.Fill(e.errorMark(), 0xff, 8)
	add := func(part func(*kernels.Params) []float32, from Pointer, own, rows, width int) {
		args := scatterArgs{
			to: whole + 2*(e.paramPointer(part)-e.model.Params.at), from: from, n: int32(rows), width: int32(width),
		}
		if own >= 0 {
			args.more = e.own[own+1]
			args.own = e.own[own]
		}
		LaunchEach(e.Queue, "scatter_rows", rows*width, args)
	}
	of := func(part []int64) Pointer { return e.derived.at + Pointer(8*(cap(derived.Data)-cap(part))) }
	if e.Direct() {
		add((*kernels.Params).E, e.sumPointer(g, g.T()), 0, len(g.Rows), e.Width())
	} else {
		add((*kernels.Params).E, of(derived.E()), 0, len(g.Rows), e.Embed)
		add(func(p *kernels.Params) []float32 { return p.Wx(0) }, of(derived.Wx()), -1, 1, e.Embed*e.Width())
		add(func(p *kernels.Params) []float32 { return p.B(0) }, of(derived.B()), -1, 1, e.Width())
	}
	for l := range e.Layers {
		add(func(p *kernels.Params) []float32 { return p.U(l) }, e.sumPointer(g, g.U(l)), -1, 1, e.Hidden*e.Width())
		if l > 0 {
			add(func(p *kernels.Params) []float32 { return p.Wx(l) }, e.sumPointer(g, g.Wx(l)), -1, 1, e.Hidden*e.Width())
			add(func(p *kernels.Params) []float32 { return p.B(l) }, e.sumPointer(g, g.B(l)), -1, 1, e.Width())
		}
	}
	add((*kernels.Params).Wout, e.sumPointer(g, g.Wout()), 2, len(g.Asked), e.Hidden)
	add((*kernels.Params).Bout, e.sumPointer(g, g.Bout()), 2, len(g.Asked), 1)
	LaunchEach(e.Queue, "mean_entries", n, meanArgs{grad, whole, e.errorMark(), kernels.Scale(answers), int64(n)})
	if err := e.takeError(); err != nil {
		return err
	}
	return e.rangeError()
}

// Norm returns the L2 norm of the gradient from the last Mean, summed in the same order as in kernels.Gradient.Norm.
func (e *Engine) Norm(*kernels.Gradient) (float64, error) { return e.model.Norm("norm_blocks") }

// Adam updates the device's copies of the parameters theta and their moments m and v, using the gradient from the last
// Mean. Unless absent is AbsentLater, it then calls Settle to update the caller's copies.
func (e *Engine) Adam(theta, m, v []float32, grad *kernels.Gradient, a kernels.AdamStep, absent kernels.Absent) error {
	if grad.Shape != e.Shape {
		return errShape
	}
	args, err := e.model.BeginUpdate(theta, m, v, a)
	if err != nil {
		return err
	}
	if absent != kernels.AbsentNever {
		LaunchEach(e.Queue, "adam_entries", len(theta), args)
	} else {
		e.adamRows(args, grad)
	}
	if err := e.takeError(); err != nil || absent == kernels.AbsentLater {
		return err
	}
	return e.Settle(theta, m, v)
}

// adamRows implements lazy Adam: it updates the LSTM layers, and only those rows of E and the head that occur in grad.
func (e *Engine) adamRows(args AdamArgs, grad *kernels.Gradient) {
	ids := slices.Concat(grad.Rows, grad.Asked)
	base := e.Reserve(&e.ints, len(ids), 4)
	Write(e.Queue, base, ids)
	asked := base + Pointer(4*len(grad.Rows))
	for _, t := range []struct {
		part     func(*kernels.Params) []float32
		rows     Pointer
		n, width int
	}{
		{(*kernels.Params).E, base, len(grad.Rows), e.RowWidth()},
		{(*kernels.Params).LSTM, 0, 1, len(e.model.host.LSTM())},
		{(*kernels.Params).Wout, asked, len(grad.Asked), e.Hidden},
		{(*kernels.Params).Bout, asked, len(grad.Asked), 1},
	} {
		first := int(e.paramPointer(t.part)-e.model.Params.at) / 4
		LaunchEach(e.Queue, "adam_entries", t.n*t.width, args.Part(first, t.rows, t.n, t.width))
	}
}

// CatchUp does nothing, because this engine never defers an update.
func (e *Engine) CatchUp(_, _, _ []float32, _ *kernels.Sums) error { return nil }

// Settle copies the parameters and moments into theta, m and v if the device's copies are newer.
func (e *Engine) Settle(theta, m, v []float32) error { return e.model.Settle(theta, m, v) }
