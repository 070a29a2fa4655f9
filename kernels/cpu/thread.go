package cpu

import (
	"errors"
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

var (
	errShape     = errors.New("cpu: the parameters or gradient sums do not match the model's shape")
	errNotLoaded = errors.New("cpu: Load must be called first")
)

// thread holds the scratch memory of one goroutine of an engine. It grows to fit the largest wave.
type thread struct {
	e      *Engine
	sums   *sums
	wave   wave
	drop   kernels.Dropout
	logits [][]float32  // where to write the logits of each of the call's sequences; nil when training
	state  []layerState // one per layer
	rows   int          // number of rows allocated in state and dz
	dz     []float32    // [rows]: derivative of the loss with respect to the logit

	z         []float32             // [slots][gq]: pre-activations of a tick, or dG in the backward pass
	operand   []float32             // [slots][hq]: a product's left operand; in the backward pass, a product's result
	after     []float32             // [slots][hq]: part of dh that comes from the following step (s' in ../DESIGN.md)
	carry     []float32             // [slots][hq]: part of dc that comes from the following step, dc·f
	afterRow  [slots]int            // for each slot, its row in t.after
	starts    [slots]unsafe.Pointer // per row, the initial values of the current product
	head      []float32             // [hq]: gradient of the top layer's h from the head
	topOutput []float32             // [slots][hq]: the top layer's h after dropout
	heads     heads
	scaled    []float32 // [hp + 8]: one answer's head gradient (dz·hd, then dz), padded with zeros
	embed     []float32 // [slots][E]: embeddings of the table rows that foldPlaces is computing
	rowSum    []float32 // [RowWidth]: sum of two rows of E, for a model with kinds
	factors   factors
	bf16      *vector.BF16 // nil in fp32
	outer     *vector.OuterSum

	isReversed bool // see strips

	block    []float32 // [table rows][E]: embeddings, for Derive
	embedded []float32 // [slots][E, padded]: dE of some rows, for Derive
	bias     []int64   // [4H]: this thread's part of dB of layer 0, for Derive

	// Argument structs for vector.Ops. They are fields so that calls do not allocate.
	products vector.ProductArgs
	forwards vector.ForwardArgs
	backs    vector.BackwardArgs
	scales   vector.ScaleArgs
	keeps    vector.KeepArgs
	scores   vector.ScoreArgs
}

// layerState holds a layer's forward results for the backward pass, with one row per cell of the wave.
type layerState struct {
	d *dims
	// cells is [rows][rq]. Each row has the gates, which the backward pass overwrites with dG, then c and tanh c. A
	// tick's data is therefore one contiguous range, which the preceding product can prefetch.
	cells []float32
	h     []float32 // [rows][hq]: the layer's output
	hd    []float32 // [rows][hq]: h after dropout; nil in the top layer, or if there is no dropout
	head  []float32 // [rows][hq]: gradient of h from the layer above; nil in the top layer
	keep  []byte    // [rows][keepBytes]: a bit for each unit that dropout keeps; nil without dropout
}

func (s *layerState) gates(row int) []float32 { return s.cells[row*s.d.rq:][:s.d.np] }
func (s *layerState) c(row int) *float32      { return &s.cells[row*s.d.rq+s.d.np] }
func (s *layerState) tc(row int) *float32     { return &s.cells[row*s.d.rq+s.d.np+roundUp(s.d.hp, 16)] }

// ahead returns the memory range of a tick's cells, for prefetching.
func (s *layerState) ahead(k tick) vector.Ahead {
	return vector.AheadOf(s.cells[k.first*s.d.rq : k.end*s.d.rq])
}

func newThread(e *Engine, bf16 bool) *thread {
	d := e.d
	floats := vector.Allocate[float32]
	t := &thread{
		e: e, z: floats(slots * d.gq), operand: floats(slots * d.hq), after: floats(slots * d.hq), carry: floats(slots * d.hq),
		head: floats(d.hq), topOutput: floats(slots * d.hq), scaled: floats(d.hp + 8), embed: floats(slots * d.Embed),
		state: make([]layerState, d.Layers), outer: vector.NewOuterSum(e.ops),
		embedded: floats(slots * d.backwardColumns(d.Embed)), bias: make([]int64, d.Width()),
	}
	if bf16 {
		t.bf16 = vector.NewBF16(e.ops)
	}
	if d.Kinds > 0 {
		t.rowSum = floats(d.RowWidth())
	}
	return t
}

// grow makes room for a wave of n steps.
func (t *thread) grow(n int) {
	d := &t.e.d
	floats := vector.Allocate[float32]
	if n > t.rows {
		t.rows = n + n/8 // so that a slightly larger wave needs no new memory
		t.dz = floats(t.rows)
		for l := range t.state {
			t.state[l] = layerState{d: d, cells: floats(t.rows * d.rq), h: floats(t.rows * d.hq)}
			if l < d.Layers-1 {
				t.state[l].head = floats(t.rows * d.hq)
			}
		}
	}
	for l := range t.state {
		s := &t.state[l]
		if t.drop.Rate > 0 && s.keep == nil {
			s.keep = make([]byte, t.rows*d.keepBytes())
			if l < d.Layers-1 {
				s.hd = floats(t.rows * d.hq)
			}
		}
	}
}

// runWaves processes the sequences whose indices are in part (longest first), one wave at a time. It runs the forward
// pass and, in training, the backward pass. It skips layer 0's dU for the last wave, which recurrentTask computes.
func (t *thread) runWaves(seqs []kernels.Sequence, part []int) error {
	for len(part) > 0 {
		part = t.wave.plan(seqs, part)
		t.grow(len(t.wave.cells))
		for l := range t.state {
			if err := t.forward(l); err != nil {
				return err
			}
		}
		for l := t.e.d.Layers - 1; l >= 0 && t.logits == nil; l-- {
			if err := t.backward(l); err != nil {
				return err
			}
			if l == 0 && len(part) == 0 {
				return nil
			}
			if err := t.addWeightGradients(l); err != nil {
				return err
			}
		}
	}
	return nil
}

// gradientsTask computes the gradients of thread k's sequences, except for the part left to recurrentTask.
func gradientsTask(e *Engine, k int, t *thread) error {
	if t.sums == nil {
		t.sums = newSums(e.d)
	}
	t.sums.clear()
	t.drop = e.call.drop
	t.logits = nil
	t.wave.seqs = t.wave.seqs[:0] // so that recurrentTask sees an empty wave if this thread has no sequences
	return t.runWaves(e.call.seqs, e.parts[k])
}

// recurrentTask computes layer 0's dU for the last wave. No other gradient depends on it, so it can overlap with the
// reduction of the table's sums across the members.
func recurrentTask(_ *Engine, _ int, t *thread) error { return t.addWeightGradients(0) }

// allGradients runs gradientsTask and then recurrentTask, as a single phase.
func allGradients(e *Engine, k int, t *thread) error {
	if err := gradientsTask(e, k, t); err != nil {
		return err
	}
	return recurrentTask(e, k, t)
}

// logitsTask computes the logits of thread k's sequences.
func logitsTask(e *Engine, k int, t *thread) error {
	t.drop = kernels.Dropout{}
	t.logits = e.call.logits
	return t.runWaves(e.call.seqs, e.parts[k])
}
