// Package cpu computes DKT training steps on the CPU. Its portable reference path and its AVX2, AVX-512
// and NEON paths produce bit-identical results (see ../DESIGN.md). Sequences are partitioned among
// threads and processed side by side in slots. Matrix rows are independent, so neither the number
// of threads nor the grouping of sequences affects the result. DESIGN.md describes the performance
// optimizations.
package cpu

import (
	"cohort/kernels"
	"cohort/kernels/vector"
)

// Options configure an engine. Only BF16 affects the results.
type Options struct {
	Threads int  // number of goroutines that compute a step; 0 means 1
	Path    Path // empty means Best()
	// BF16 makes Gradients round the operands of the LSTM's matrix products to bf16 (see "bf16 on the CPU" in
	// ../DESIGN.md).
	BF16 bool
}

// Engine computes training steps and evaluations for one shape. Its methods must not be called
// concurrently. Each spreads its work over the engine's threads, one of which is the caller's
// goroutine, and returns when all are done.
type Engine struct {
	d        dims
	ops      vector.Ops
	path     Path
	w        weights
	threads  []*thread // a prefix of created; the first runs on the caller's goroutine
	created  []*thread // idle threads keep their memory, because the number of threads often returns to an earlier value
	parts    [][]int   // indices of the sequences of each thread, longest first
	dealer   kernels.Partitioner
	zeros    []float32            // all zeros: the gradient of a row that does not occur in the step
	deferred []vector.AdamScalars // Adam updates that are still pending for some rows
	applied  [3][]int32           // per row of E, Wout and Bout, the number of deferred updates already applied
	partRows [2][]int32           // backing arrays of call.stale
	firstNew int                  // index of the first row of w.table that the current call must compute
	checker  kernels.Check
	derive   deriveBuffers
	call     call
	pool     *vector.Pool
	phase    phase                  // the phase that the pool is running
	onThread func(thread int) error // runs phase on the given thread
}

// call holds the arguments of the Engine method that is running, so that its threads can read them.
type call struct {
	seqs     []kernels.Sequence
	drop     kernels.Dropout
	logits   [][]float32
	sums     *kernels.Sums
	stale    [2][]int32 // rows of E and of the head that CatchUp must bring up to date
	derived  *kernels.Derived
	params   *kernels.Params
	gradient *kernels.Gradient
	state    [3]kernels.Params // parameters theta and their moments m and v
	tables   [3]table          // views of state for E, Wout and Bout
	absent   kernels.Absent
	adam     vector.AdamScalars
}

// New returns an engine for models of shape s. Close must be called to end its goroutines.
func New(s kernels.Shape, o Options) (*Engine, error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	if o.Path == "" {
		o.Path = Best()
	}
	prims, err := vector.OpsOf(o.Path)
	if err != nil {
		return nil, err
	}
	e := &Engine{d: padShape(s, prims), path: o.Path, ops: prims}
	e.w = newWeights(e.d, o.BF16)
	e.created = []*thread{newThread(e, o.BF16)}
	e.derive = newDeriveBuffers(e.d)
	e.zeros = make([]float32, max(s.RowWidth(), s.Hidden))
	e.applied = [3][]int32{make([]int32, s.EmbedRows()), make([]int32, s.HeadRows()), make([]int32, s.HeadRows())}
	e.checker = kernels.NewCheck(s)
	e.pool = vector.NewPool(o.Threads)
	e.SetThreads(o.Threads)
	e.onThread = func(k int) error { return e.phase(e, k, e.threads[k]) }
	return e, nil
}

// SetThreads changes Options.Threads. It may be called between steps, and between calls of Logits.
func (e *Engine) SetThreads(threads int) {
	e.pool.SetThreads(threads)
	usesBF16 := e.created[0].bf16 != nil
	for len(e.created) < e.pool.Threads() {
		e.created = append(e.created, newThread(e, usesBF16))
	}
	e.threads = e.created[:e.pool.Threads()]
}

// Path returns the path in use.
func (e *Engine) Path() Path { return e.path }

// Close ends the engine's goroutines. No method may be running.
func (e *Engine) Close() error {
	e.pool.Close()
	return nil
}

// Gradients runs the forward and backward passes over the sequences. It sets g to the gradients of their summed loss,
// and sets its answer and loss counters. g must have a row for every id in seqs (see Sums.Place).
//
// If a value is out of range, Gradients returns a *kernels.NonFiniteError. g is then unchanged, unless g.OnTable has
// already been called, in which case g.T is set.
func (e *Engine) Gradients(seqs []kernels.Sequence, d kernels.Dropout, g *kernels.Sums) error {
	if g.Shape != e.d.Shape || len(g.Data) != g.Len() {
		return errShape
	}
	if err := e.checkSequences(seqs); err != nil {
		return err
	}
	if err := e.checker.Answers(seqs, g); err != nil {
		return err
	}
	e.call = call{seqs: seqs, drop: d, sums: g}
	if err := e.foldTable(); err != nil {
		return err
	}
	e.parts = e.dealer.Deal(seqs, len(e.threads))
	if g.OnTable == nil { // no callback has to run between the phases, so merge the four phases into two
		return e.runPhases(allGradients, totalAll)
	}
	if err := e.runPhases(gradientsTask, totalTable); err != nil {
		return err
	}
	g.OnTable()
	return e.runPhases(recurrentTask, totalTask)
}

// checkSequences returns an error if no parameters are loaded or a sequence is invalid for the shape.
func (e *Engine) checkSequences(seqs []kernels.Sequence) error {
	if e.w.params == nil {
		return errNotLoaded
	}
	return e.checker.Sequences(seqs)
}

// Logits runs the forward pass without dropout and sets z[i] to the logits of seqs[i]. z[i] must be as long as
// seqs[i].In. If a logit is not finite, Logits returns a *kernels.NonFiniteError for the first such logit.
func (e *Engine) Logits(seqs []kernels.Sequence, z [][]float32) error {
	if err := e.checkSequences(seqs); err != nil {
		return err
	}
	if err := e.checker.Room(seqs, z); err != nil {
		return err
	}
	e.call = call{seqs: seqs, logits: z}
	if err := e.foldTable(); err != nil {
		return err
	}
	e.parts = e.dealer.Deal(seqs, len(e.threads))
	if err := e.runPhase(logitsTask); err != nil {
		return err
	}
	return e.checker.Logits(seqs, z)
}
