package cuda

import (
	"errors"

	"cohort/kernels"
)

// sumPointer returns the device address of part, a subslice of g.Data.
func (e *Engine) sumPointer(g *kernels.Sums, part []int64) Pointer {
	return e.sums.at + Pointer(8*(cap(g.Data)-cap(part)))
}

// errorMark returns the address of the device word in which kernels record where a value was out of range. If there are
// several such values, the word keeps the first, ordered by tensor, sequence and step.
func (e *Engine) errorMark() Pointer { return e.Reserve(&e.mark, 1, 8) }

// headArgs returns the arguments of the head's kernel that training and evaluation have in common.
// h is the output of the top layer.
func (e *Engine) headArgs(h *Buffer) headArgs {
	w := &e.wave
	return headArgs{
		h: h.at, w: e.wout.at, b: e.bout.at, asks: w.at(w.asks), ids: w.at(w.ids), steps: w.at(w.steps),
		worst: e.errorMark(), rows: int32(w.rows), hidden: int32(e.Hidden),
	}
}

// Gradients runs the forward and backward passes over the sequences. It sets g to the gradients of their summed loss,
// and sets its answer and loss counters. g must have a row for every id in seqs (see Sums.Place).
//
// If a value is out of range, Gradients returns a *kernels.NonFiniteError and leaves g unchanged.
func (e *Engine) Gradients(seqs []kernels.Sequence, d kernels.Dropout, g *kernels.Sums) error {
	if g.Shape != e.Shape || len(g.Data) != g.Len() {
		return errShape
	}
	if e.model.host == nil {
		return errNotLoaded
	}
	if err := e.checker.Places(g); err != nil {
		return err
	}
	for _, s := range seqs { // check only the lengths; the device checks the ids and labels
		if n := len(s.In); n == 0 || len(s.Ask) != n || len(s.Right) != n {
			return e.explainInvalidSequences(seqs, g)
		}
	}
	e.writeMaps(g.Rows, g.Asked)
	e.foldTable()
	e.gatherHead()
	e.Fill(e.Reserve(&e.sums, len(g.Data), 8), 0, 8*len(g.Data))
	e.Fill(e.errorMark(), 0xff, 8)
	err := e.waves(seqs, true, func(int) {
		e.forward(d)
		h := e.headArgs(e.output(e.Layers-1, d))
		w := &e.wave
		h.rights = w.at(w.rights)
		h.dz = e.Reserve(&e.dz, w.rows, 4)
		h.sums = e.sumPointer(g, g.Wout())
		h.biases = e.sumPointer(g, g.Bout())
		h.answers = e.sumPointer(g, g.Counters()[kernels.CountAnswers:])
		h.loss = e.sumPointer(g, g.Counters()[kernels.CountLoss:])
		LaunchEach(e.Queue, "head_rows", 16*w.rows, h)
		e.backward(d, g)
	})
	if err == nil {
		err = e.rangeError()
	}
	if errors.Is(err, errNotScheduled) {
		return e.explainInvalidSequences(seqs, g)
	}
	if err != nil {
		return err
	}
	if g.Stays {
		Read(e.Queue, g.Counters(), e.sumPointer(g, g.Counters()))
	} else {
		Read(e.Queue, g.Data, e.sums.at)
	}
	if err := e.takeError(); err != nil {
		return err
	}
	if g.OnTable != nil {
		g.OnTable()
	}
	return nil
}

// explainInvalidSequences returns a precise error for sequences that were found invalid, by checking them again on the
// host.
func (e *Engine) explainInvalidSequences(seqs []kernels.Sequence, g *kernels.Sums) error {
	if err := e.checker.Sequences(seqs); err != nil {
		return err
	}
	if err := e.checker.Answers(seqs, g); err != nil {
		return err
	}
	return errNotScheduled // the sequences were modified concurrently, or the device is faulty
}

// rangeError returns the error that the kernels recorded at errorMark, or nil if there is none.
func (e *Engine) rangeError() error {
	mark := []uint64{0}
	Read(e.Queue, mark, e.mark.at)
	if err := e.takeError(); err != nil || mark[0] == ^uint64(0) {
		return err
	}
	if mark[0]>>56 == refused {
		return errNotScheduled
	}
	return RangeError(mark[0], "", "logit", "Wout", "table", "bias", "U", "Wx", "a summed gradient")
}

// RangeError converts an error mark, as set by the function bad in src/arith.cuh, to an error. tensors maps tensor
// numbers to names.
func RangeError(mark uint64, tensors ...string) error {
	return &kernels.NonFiniteError{Tensor: tensors[mark>>56], Sequence: uint32(mark >> 24), Step: int(mark&(1<<24-1)) - 1}
}
