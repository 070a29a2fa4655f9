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
	if g.Stays && size == 1 && e.meanAnswers > 0 {
		return nil
	}
	e.beginDerive(g)
	if e.Direct() {
		return e.takeError()
	}
	mark := e.reserveDerived(g).end // this mark follows the result, so that one read brings both
	e.clearMark(mark)
	e.launchDerive(g, rank, size, mark)
	if g.Stays {
		return e.readSums(nil, mark)
	}
	return e.readSums(to.Data, mark)
}

// DeriveOnDevice is like DeriveShare for a member that derives all rows itself, but does not wait for the device. The
// result stays there, and the output argument is only resized and zeroed. The next Mean reports values that are out of
// range.
func (e *Engine) DeriveOnDevice(g *kernels.Sums, to *kernels.Derived) error {
	if err := e.checkSums(g); err != nil {
		return err
	}
	to.Reset(e.Shape, len(g.Rows))
	if g.Stays && e.meanAnswers > 0 {
		return nil
	}
	e.beginDerive(g)
	e.clearMark(e.errorMark())
	e.launchDerive(g, 0, 1, e.errorMark())
	e.Flush()
	e.isDerivedOnDevice = true
	return e.takeError()
}

// beginDerive discards the results of earlier derivations, and uploads g.T unless it is on the device or not needed.
func (e *Engine) beginDerive(g *kernels.Sums) {
	e.meanAnswers = 0
	e.isDerivedOnDevice = false
	e.sumsLen = len(g.Data)
	if !g.Stays && !e.Direct() {
		Write(e.Queue, e.reserveSums(), g.T())
	}
}

// derivedPointers holds the device addresses of the tensors of a kernels.Derived, and the address after them.
type derivedPointers struct{ e, wx, b, end Pointer }

// reserveDerived makes room for the gradients that are derived from g, and for the model's trailer. The model must not be
// direct.
func (e *Engine) reserveDerived(g *kernels.Sums) (d derivedPointers) {
	layout := kernels.Derived{Shape: e.Shape, Rows: len(g.Rows)}
	d.e = e.Reserve(&e.derived, layout.Len()+e.model.TrailerLen(), 8)
	d.wx = d.e + Pointer(8*len(g.Rows)*e.Embed)
	d.b = d.wx + Pointer(8*e.Embed*e.Width())
	d.end = d.b + Pointer(8*e.Width())
	return d
}

// launchDerive launches the kernels of DeriveShare, which record values that are out of range at mark.
func (e *Engine) launchDerive(g *kernels.Sums, rank, size int, mark Pointer) {
	if e.Direct() {
		return
	}
	derived := e.reserveDerived(g)
	e.Fill(derived.e, 0, int(derived.end-derived.e))
	runs := kernels.ShareBlocks(g.Rows, rank, size, nil)
	if len(runs) == 0 {
		return
	}
	first := runs[0].First
	rows := runs[len(runs)-1].End - first
	e.writeMaps(g.Rows, g.Asked)
	e.gatherEmbeddings()
	slopes := e.Reserve(&e.slopes, rows*(e.Width()+e.Embed), 4)
	table := e.sumPointer(g, g.T()[first*e.Width():])
	LaunchEach(e.Queue, "mean_entries", rows*e.Width(),
		meanArgs{slopes, table, mark, 1 / kernels.FixedOne, int64(rows * e.Width())})
	wx := e.paramPointer(func(p *kernels.Params) []float32 { return p.Wx(0) })
	embeds := slopes + Pointer(4*rows*e.Width())
	e.product(product{a: slopes, b: wx, c: embeds, rows: rows, depth: e.Width(), width: e.Embed, gated: true})
	LaunchEach(e.Queue, "door_entries", rows*e.Embed,
		fixedArgs{derived.e + Pointer(8*first*e.Embed), embeds, mark, int64(rows * e.Embed)})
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
		sums: derived.wx, worst: mark, step: 1, height: e.Embed, width: e.Width(), tensor: summed,
	})
	LaunchEach(e.Queue, "scatter_rows", rows*e.Width(),
		scatterArgs{to: derived.b, from: table, n: int32(rows), width: int32(e.Width())})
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
	isAveraged := g.Stays && e.meanAnswers == answers
	e.meanAnswers = 0
	if isAveraged {
		return nil
	}
	e.sumsLen = len(g.Data)
	if !g.Stays {
		Write(e.Queue, e.reserveSums(), g.Data)
	}
	if !e.isDerivedOnDevice {
		e.clearMark(e.errorMark())
		if !g.Stays && !e.Direct() {
			Write(e.Queue, e.reserveDerived(g).e, derived.Data)
		}
	}
	e.isDerivedOnDevice = false
	e.launchMean(g, answers)
	return e.readSums(nil, e.errorMark())
}

// launchMean launches the kernels of Mean.
func (e *Engine) launchMean(g *kernels.Sums, answers int64) {
	e.writeMaps(g.Rows, g.Asked)
	n := e.ParamCount()
	whole := e.Reserve(&e.whole, n, 8)
	grad := e.model.BeginMean()
	e.Fill(whole, 0, 8*n)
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
	if e.Direct() {
		add((*kernels.Params).E, e.sumPointer(g, g.T()), 0, len(g.Rows), e.Width())
	} else {
		derived := e.reserveDerived(g)
		add((*kernels.Params).E, derived.e, 0, len(g.Rows), e.Embed)
		add(func(p *kernels.Params) []float32 { return p.Wx(0) }, derived.wx, -1, 1, e.Embed*e.Width())
		add(func(p *kernels.Params) []float32 { return p.B(0) }, derived.b, -1, 1, e.Width())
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
}

// Norm returns the L2 norm of the gradient from the last Mean, summed in the same order as in kernels.Gradient.Norm.
func (e *Engine) Norm(*kernels.Gradient) (float64, error) { return e.model.Norm("norm_blocks") }

// Adam updates the device's copies of the parameters theta and their moments m and v, using the gradient from the last
// Mean. Unless absent is AbsentLater, it then calls Settle to update the caller's copies.
func (e *Engine) Adam(theta, m, v []float32, grad *kernels.Gradient, a kernels.AdamStep, absent kernels.Absent) error {
	if err := e.AdamOnDevice(theta, m, v, grad, a, absent); err != nil || absent == kernels.AbsentLater {
		return err
	}
	return e.Settle(theta, m, v)
}

// AdamOnDevice is like Adam, but never calls Settle, and so does not wait for the device.
func (e *Engine) AdamOnDevice(theta, m, v []float32, grad *kernels.Gradient, a kernels.AdamStep, absent kernels.Absent) error {
	if grad.Shape != e.Shape {
		return errShape
	}
	e.meanAnswers = 0
	args, err := e.model.BeginUpdate(theta, m, v, a)
	if err != nil {
		return err
	}
	if absent != kernels.AbsentNever {
		LaunchEach(e.Queue, "adam_entries", len(theta), args)
	} else {
		e.adamRows(args, grad)
	}
	e.Flush() // the device updates the parameters while the host plans the next step
	return e.takeError()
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
