// Package rektcuda computes the training steps of rekt models on a GPU with CUDA. The results are
// bit-identical to those of package rekt on the CPU. See DESIGN.md.
package rektcuda

import (
	"errors"
	"fmt"
	"slices"

	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/rekt"
)

var errNotBegun = errors.New("rektcuda: Begin must be called first")

// Module is the value of cuda.Options.Module for a device that trains rekt.
const Module = "rekt"

// maxUnits is the maximum hidden size. A block has one thread per unit, and CUDA limits a block to this many threads.
const maxUnits = 1024

// Engine computes training steps and evaluations for one shape on a device. Its methods must not be called
// concurrently. A step consists of Begin, Gradients, Reduce, optionally Norm, and Update. Parameters and moments stay
// on the device between steps, so the caller's copies are up to date only after Settle.
type Engine struct {
	*cuda.Queue
	shape     kernels.Shape
	tensors   []kernels.Tensor
	limits    cuda.Limits
	model     *cuda.Model
	checker   kernels.Check
	hideItems bool
	wave      wave
	next      nextStep

	rows rekt.StepRows
	// data holds three things in order: the step's sums in the CPU engine's layout, the counters, and the error mark.
	// The error mark is a word in which kernels record the first out-of-range value.
	data []int64
	// alone is true if the step has no other members, so its sums stay on the device.
	alone bool
	// meanAnswers is the number of answers with which Gradients has already averaged the step's gradient. It is 0 if Reduce
	// still has to do that work.
	meanAnswers int64

	sums       cuda.Buffer // device copy of data, followed by the rest of the model's trailer
	ids        cuda.Buffer // row ids of the sums: skills, then items
	transposed cuda.Buffer
}

// New returns an engine for models of shape s on device d. The engine owns the device and closes it in Close. If New
// fails, the device stays open.
func New(s kernels.Shape, d cuda.Device) (*Engine, error) {
	if s.Architecture != rekt.Name || s.Hidden > maxUnits {
		return nil, fmt.Errorf("rektcuda: the shape has architecture %q and %d units; expected rekt with at most %d units", s.Architecture, s.Hidden, maxUnits)
	}
	if err := s.Check(); err != nil {
		return nil, err
	}
	q := cuda.NewQueue(d)
	return &Engine{
		Queue: q, shape: s, tensors: s.Tensors(), limits: d.Limits(), model: cuda.NewModel(s, q), checker: kernels.NewCheck(s),
		rows: rekt.NewStepRows(s), next: nextStep{rows: rekt.NewStepRows(s)},
	}, nil
}

// Load sets the parameters for the following steps. See cuda.Model.Load.
func (e *Engine) Load(p *kernels.Params) error {
	e.meanAnswers = 0
	return e.model.Load(p)
}

// HideItems sets whether later calls to Logits predict by skill alone.
func (e *Engine) HideItems(hide bool) { e.hideItems = hide }

// Logits runs the forward pass without dropout and sets z[i] to the logits of seqs[i]. z[i] must be as long as
// seqs[i].In. If a logit is not finite, Logits returns a *kernels.NonFiniteError for the first such logit.
func (e *Engine) Logits(seqs []kernels.Sequence, z [][]float32) error {
	if err := errors.Join(e.model.CheckLoaded(), e.rows.Check(seqs), e.checker.Room(seqs, z)); err != nil {
		return err
	}
	args := e.modelArgs()
	if e.hideItems {
		args.hideItems = 1
	}
	var all []float32
	for done := 0; done < len(seqs); done += len(e.wave.sequences) {
		e.wave.fill(e.shape, seqs[done:], nil, e.answerCapacity())
		e.writeWave(&args)
		e.forward(args)
		all = slices.Grow(all[:0], int(args.n))[:args.n]
		cuda.Read(e.Queue, all, args.logits)
		for k, s := range e.wave.sequences {
			copy(z[done+k], all[s.first+1:s.end])
		}
	}
	if err := e.TakeError(); err != nil {
		return err
	}
	return e.checker.Logits(seqs, z)
}

// Begin starts a step on the sequences of all members and loads the weights p. It ignores the Adam moments, which only
// other architectures need.
func (e *Engine) Begin(p *kernels.Params, _, _ []float32, seqs []kernels.Sequence) error {
	if err := errors.Join(e.Load(p), e.assignRows(seqs)); err != nil {
		return err
	}
	n := e.rows.Len() + 1
	e.data = slices.Grow(e.data[:0], n)[:n]
	e.Reserve(&e.sums, cap(e.data)+e.model.TrailerLen(), 8)
	ids := slices.Concat(e.rows.Skills().IDs, e.rows.Items().IDs)
	cuda.Write(e.Queue, e.Reserve(&e.ids, e.shape.Skills+e.shape.Items+1, 4), ids)
	return e.TakeError()
}

// Gradients runs the forward and backward passes over this member's sequences of the step started by Begin, and
// computes the member's sums. It returns a *kernels.NonFiniteError if a value is out of range.
//
// A lone member's sums are final, so Gradients then also computes the mean gradient, and the step waits only once.
func (e *Engine) Gradients(seqs []kernels.Sequence, d kernels.Dropout, r kernels.Reduction) error {
	e.meanAnswers = 0
	if e.data == nil {
		return errNotBegun
	}
	isPrepared := e.takePreparedLists(seqs)
	if !isPrepared {
		if err := e.rows.Check(seqs); err != nil {
			return err
		}
		if err := e.rows.Covers(seqs); err != nil {
			return err
		}
	}
	args := e.trainingArgs(d)
	e.Fill(e.sums.At(), 0, 8*e.markIndex())
	e.Fill(args.worst, 0xff, 8)
	cuda.LaunchEach(e.Queue, "rekt_transpose", e.matrixEntries(), args)
	for done := 0; done < len(seqs); done += len(e.wave.sequences) {
		if done > 0 {
			e.Flush() // the device computes a wave while the host fills the next
		}
		if !isPrepared {
			e.wave.fill(e.shape, seqs[done:], &e.rows, e.answerCapacity())
		}
		e.writeWave(&args)
		e.forward(args)
		e.backward(args)
	}
	_, members := r.Seat()
	e.alone = members == 1
	if e.alone {
		return e.averageAndReadCounters(countAnswers(seqs))
	}
	mark, err := e.readSums(0, e.prepareAnnounced)
	if err != nil {
		return err
	}
	return markError(mark)
}

// averageAndReadCounters launches a lone member's mean gradient, and then reads the counters.
func (e *Engine) averageAndReadCounters(answers int64) error {
	if answers > 0 {
		e.launchMean(answers)
	}
	mark, err := e.readSums(e.counterIndex(), e.prepareAnnounced)
	switch {
	case err != nil:
		return err
	case mark == cuda.NoError:
		e.meanAnswers = answers
	case mark>>56 == badMean: // Reduce repeats the work and reports the error
	default:
		return markError(mark)
	}
	return nil
}

// countAnswers returns the number of answers that training predicts.
func countAnswers(seqs []kernels.Sequence) (answers int64) {
	for k := range seqs {
		answers += int64(seqs[k].Answers())
		if seqs[k].First {
			answers++
		}
	}
	return answers
}

// counterIndex and markIndex return the indices of the counters and of the error mark in data.
func (e *Engine) counterIndex() int { return e.markIndex() - kernels.CountLen }
func (e *Engine) markIndex() int    { return len(e.data) - 1 }

// sumPointer returns the device address of data[index].
func (e *Engine) sumPointer(index int) cuda.Pointer { return e.sums.At() + cuda.Pointer(8*index) }

// readSums reads data[from:] from the device, and returns the error mark. For meanwhile, see cuda.Model.ReadSums.
func (e *Engine) readSums(from int, meanwhile func()) (uint64, error) {
	sums, mark, err := e.model.ReadSums(e.sumPointer(e.markIndex()), e.markIndex()-from, meanwhile)
	copy(e.data[from:], sums)
	return mark, err
}

// badMean is BAD_MEAN in src/wave.cuh. It is the highest Fault, so it never hides another in an error mark.
const badMean = 6

// markError returns the error that an error mark records, or nil.
func markError(mark uint64) error {
	if mark == cuda.NoError {
		return nil
	}
	// The names are in the order of the Fault constants in src/wave.cuh.
	return cuda.RangeError(mark, "logit", "the head", "Wo", "the question", "the weights of an LSTM", "the embeddings", "a gradient")
}

// Counters returns this member's counters after Gradients, and the totals of all members after Reduce.
func (e *Engine) Counters() []int64 { return e.data[e.counterIndex():e.markIndex()] }

// Reduce adds the members' sums up and computes the mean gradient, which stays on the device.
func (e *Engine) Reduce(r kernels.Reduction) error {
	if e.data == nil {
		return errNotBegun
	}
	shared := e.data[:e.markIndex()]
	if e.alone {
		shared = e.Counters()
	}
	r.Start(shared)
	if err := r.Wait(); err != nil {
		return err
	}
	answers := e.Counters()[kernels.CountAnswers]
	if answers <= 0 {
		return fmt.Errorf("rekt: cannot average the gradient: the step has %d answers", answers)
	}
	if !e.alone {
		return e.averageSharedSums(answers)
	}
	isAveraged := e.meanAnswers == answers
	e.meanAnswers = 0
	if isAveraged {
		return nil
	}
	e.launchMean(answers)
	mark, err := e.readSums(e.markIndex(), nil)
	if err != nil {
		return err
	}
	return markError(mark)
}

// averageSharedSums uploads the members' sums and launches the mean gradient. The host has the sums, so it checks their
// range itself instead of waiting for the error mark.
func (e *Engine) averageSharedSums(answers int64) error {
	sums := e.data[:e.counterIndex()]
	cuda.Write(e.Queue, e.sums.At(), sums)
	e.launchMean(answers)
	e.Flush()
	if err := e.TakeError(); err != nil {
		return err
	}
	for _, sum := range sums {
		if sum >= kernels.SumLimit || sum <= -kernels.SumLimit {
			return markError(badMean << 56)
		}
	}
	return nil
}

// launchMean launches the kernel that computes the mean gradient from the sums on the device.
func (e *Engine) launchMean(answers int64) {
	s := e.shape
	sums := e.sumTensors()
	n := e.counterIndex()
	e.Fill(e.model.BeginMean(), 0, 4*e.model.Len())
	cuda.LaunchEach(e.Queue, "rekt_mean_gradient", n, meanArgs{
		to: e.model.Grad.At(), params: e.model.Params.At(), sums: sums.es, ids: e.ids.At(), worst: e.sumPointer(e.markIndex()),
		scale: kernels.Scale(answers), n: int64(n), clocks: int64(sums.clocks-sums.es) / 8,
		skillRows: int32(len(e.rows.Skills().IDs)), itemRows: int32(len(e.rows.Items().IDs)),
		skills: int32(s.Skills), items: int32(s.Items), hidden: int32(s.Hidden),
	})
}

// Norm returns the L2 norm of the mean gradient.
func (e *Engine) Norm() (float64, error) { return e.model.Norm("rekt_norm") }

// Update applies Adam to the parameters p and their moments m and v on the device. Rows of items that do not occur in
// the step are unchanged.
func (e *Engine) Update(p *kernels.Params, m, v []float32, a kernels.AdamStep, _ bool) error {
	e.meanAnswers = 0
	all, err := e.model.BeginUpdate(p.Data, m, v, a)
	if err != nil {
		return err
	}
	s := e.shape
	items := len(e.rows.Items().IDs)
	ei := s.Skills * s.Hidden
	rest := (s.Skills + s.Items + 1) * s.Hidden
	cuda.LaunchEach(e.Queue, "rekt_update", max(ei, items*s.Hidden, len(p.Data)-rest), updateArgs{
		skills: all.Part(0, 0, ei, 1),
		items:  all.Part(ei, e.ids.At()+cuda.Pointer(4*len(e.rows.Skills().IDs)), items, s.Hidden),
		rest:   all.Part(rest, 0, len(p.Data)-rest, 1),
	})
	e.Flush() // the device updates the parameters while the host begins the next step
	return e.TakeError()
}

// Settle copies the parameters and moments into p, m and v if the device's copies are newer.
func (e *Engine) Settle(p *kernels.Params, m, v []float32) error { return e.model.Settle(p.Data, m, v) }
