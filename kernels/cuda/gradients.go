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
// several such values, the word keeps the first, ordered by tensor, sequence and step. It follows the sums, so that one
// read brings both.
func (e *Engine) errorMark() Pointer { return e.reserveSums() + Pointer(8*e.sumsLen) }

// reserveSums returns the address of the sums, after making room for e.sumsLen entries and the model's trailer.
func (e *Engine) reserveSums() Pointer { return e.Reserve(&e.sums, e.sumsLen+e.model.TrailerLen(), 8) }

// clearMark sets an error mark to NoError.
func (e *Engine) clearMark(mark Pointer) { e.Fill(mark, 0xff, 8) }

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
// If g.Stays is set, no other member contributes to the sums. Gradients then also launches the kernels of DeriveShare and
// Mean, so that the step waits for the device only once. This replaces the gradient from the last Mean.
//
// If a value is out of range, Gradients returns a *kernels.NonFiniteError and leaves g unchanged.
func (e *Engine) Gradients(seqs []kernels.Sequence, d kernels.Dropout, g *kernels.Sums) error {
	e.meanAnswers = 0
	e.isDerivedOnDevice = false
	if err := e.checkSums(g); err != nil {
		return err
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
	e.sumsLen = len(g.Data)
	e.Fill(e.reserveSums(), 0, 8*len(g.Data))
	e.clearMark(e.errorMark())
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
	if err == nil && g.Stays {
		err = e.averageAndReadCounters(seqs, g)
	} else if err == nil {
		err = e.readSums(g.Data, e.errorMark())
	}
	if errors.Is(err, errNotScheduled) {
		return e.explainInvalidSequences(seqs, g)
	}
	if err != nil {
		return err
	}
	if g.OnTable != nil {
		g.OnTable()
	}
	return nil
}

// averageAndReadCounters launches the kernels of DeriveShare and Mean for a lone member, and then reads g's counters.
func (e *Engine) averageAndReadCounters(seqs []kernels.Sequence, g *kernels.Sums) error {
	answers := int64(0)
	for k := range seqs {
		answers += int64(seqs[k].Answers())
	}
	if answers > 0 {
		e.launchDerive(g, 0, 1, e.errorMark())
		e.launchMean(g, answers)
	}
	counters, mark, err := e.readMark(e.errorMark(), kernels.CountLen)
	switch {
	case err != nil:
		return err
	case mark == NoError:
		e.meanAnswers = answers
	case mark>>56 == summed: // DeriveShare or Mean repeats the work and reports the error
	default:
		return markError(mark)
	}
	copy(g.Counters(), counters)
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

// readMark reads an error mark and the n sums before it. See Model.ReadSums.
func (e *Engine) readMark(at Pointer, n int) ([]int64, uint64, error) {
	sums, mark, err := e.model.ReadSums(at, n, nil)
	if err != nil {
		e.mapped = [2][]int32{} // see takeError
	}
	return sums, mark, err
}

// readSums waits for the device, and returns its error or the error that the kernels recorded in the error mark at
// the given address. If there is no error, it fills the slice with the sums before the mark.
func (e *Engine) readSums(to []int64, at Pointer) error {
	sums, mark, err := e.readMark(at, len(to))
	if err != nil {
		return err
	}
	if mark != NoError {
		return markError(mark)
	}
	copy(to, sums)
	return nil
}

// markError converts the error mark of a DKT kernel to an error.
func markError(mark uint64) error {
	if mark>>56 == refused {
		return errNotScheduled
	}
	return RangeError(mark, "", "logit", "Wout", "table", "bias", "U", "Wx", "a summed gradient")
}

// RangeError converts an error mark, as set by the function bad in src/arith.cuh, to an error. tensors maps tensor
// numbers to names.
func RangeError(mark uint64, tensors ...string) error {
	return &kernels.NonFiniteError{Tensor: tensors[mark>>56], Sequence: uint32(mark >> 24), Step: int(mark&(1<<24-1)) - 1}
}
