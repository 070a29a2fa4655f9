package rekt

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// thread holds the scratch memory of one goroutine of an engine. It grows to fit the largest wave.
type thread struct {
	e      *Engine
	seqs   []kernels.Sequence // this thread's sequences, longest first
	index  []int              // each sequence's index in the call's sequences
	memory vector.Arena       // holds the sums, followed by the current wave's rows
	wave   wave
	drop   kernels.Dropout
	ask    questionMode
	logits [][]float32 // where to write the logits of each of the call's sequences; nil when training
	sums   sums
	watch  stopwatch

	x       rows // [answers][H]: each answer's LSTM input; the backward pass overwrites it with its gradient
	inputs  rows // [steps][2H + rowPadding]: x after dropout, the previous h, and a 1 for the bias; reused for each stream
	streams [streams]stream
	heads   heads
	floors  floors

	keep    [places][]uint32 // dropout masks: one row per LSTM step for the placeInput places, and per head for the others
	kept    []uint32         // see drawHidden
	sources []uint64         // see chooseSources
	gain    float32

	skillSum, itemSum []int32          // for each answer or head, its rows in the sums of Es and Ei; see findSums
	order             []int32          // 0, 1, 2 …
	zeros             []float32        // [3H]
	starts            []unsafe.Pointer // per row, the initial values of the current product
	fixed             []int64          // see fixedSum

	factors []unsafe.Pointer // rows of the right factor of outer products
	deep    deepSteps
	runs    chainRuns
	outer   *vector.OuterSum

	// Argument structs for vector.Ops. They are fields so that calls do not allocate.
	product  vector.ProductArgs
	sparse   vector.SparseProductArgs
	forwards vector.ForwardArgs
	backs    vector.BackwardArgs
	scales   vector.ScaleArgs
	adds     vector.AddArgs
	positive vector.PositiveArgs
	keeps    vector.KeepRowsArgs
	scores   vector.ScoreArgs

	rowSums      vector.SumRowsArgs
	rowDrops     vector.DropRowsArgs
	rowPositives vector.PositiveRowsArgs
	rowDots      vector.DotRowsArgs
	rowFixes     vector.FixRowsArgs
	rowTotals    vector.AddSumRowsArgs

	_ [128]byte // prevents false sharing with another thread
}

// rowPadding is the number of padding floats between rows whose stride would otherwise be a power of two. Without
// padding, the same column of many rows would map to only a few cache sets.
const rowPadding = 16

// stream holds the state of one stream's LSTM, with one row per step, ordered as described at chains.
type stream struct {
	gates rows             // [4H + rowPadding]: holds the pre-activations, then the gates, and finally their gradient dG
	begin []unsafe.Pointer // address of each row of gates, to which the recurrent product is added
	h     rows
	c     rows
	tc    rows // tanh c
	dh    rows // gradient of h from the heads; the backward pass overwrites it with the gradient of x
	after rows // [chains][H]: part of dh that comes from the next step
	carry rows // [chains][H]: part of dc that comes from the next step, dc·f
}

func newThread(e *Engine) *thread {
	h := e.shape.Hidden
	t := &thread{
		e: e, x: rows{width: h}, inputs: rows{width: 2*h + rowPadding}, heads: newHeads(h), zeros: vector.Allocate[float32](3 * h),
		outer: vector.NewOuterSum(e.tiles.ops),
	}
	for k := range t.streams {
		t.streams[k] = stream{
			gates: rows{width: 4*h + rowPadding}, c: rows{width: h}, h: rows{width: h}, tc: rows{width: h}, dh: rows{width: h},
			after: rows{width: h}, carry: rows{width: h},
		}
	}
	return t
}

// begin starts a call in which the thread processes the sequences whose indices are in part.
func (t *thread) begin(seqs []kernels.Sequence, part []int) {
	t.memory.Release(0)
	t.seqs = resize(t.seqs, len(part))
	t.index = part
	for k, at := range part {
		t.seqs[k] = seqs[at]
	}
}

// takeRows allocates the wave's buffers from the arena.
func (t *thread) takeRows() {
	w := &t.wave
	answers := len(w.skill)
	t.growOrder(answers)
	t.x.take(&t.memory, answers)
	t.inputs.take(&t.memory, answers)
	for k := range t.streams {
		t.streams[k].take(&t.memory, &w.streams[k])
	}
}

// growOrder extends t.order to at least n entries.
func (t *thread) growOrder(n int) {
	for k := len(t.order); k < n; k++ {
		t.order = append(t.order, int32(k))
	}
}

func (s *stream) take(memory *vector.Arena, c *chains) {
	for _, r := range []*rows{&s.gates, &s.h, &s.c, &s.tc, &s.dh} {
		r.take(memory, c.steps())
	}
	s.after.take(memory, len(c.length))
	s.carry.take(memory, len(c.length))
	s.begin = s.gates.pointers(s.begin)
}

// runWaves runs the thread's sequences wave by wave: forward and, in training, backward.
func (t *thread) runWaves() error {
	t.watch.start()
	t.gain = t.drop.Gain()
	sums := t.memory.Used()
	for done := 0; done < len(t.seqs); done += len(t.wave.seqs) {
		t.wave.plan(t.e.shape, t.seqs[done:])
		t.memory.Release(sums)
		t.takeRows()
		t.planHeads(t.ask)
		for k := range t.streams {
			t.chooseSources(t.wave.streams[k].of)
			t.drawDropout(placeInput + k)
		}
		t.watch.end(dropout)
		t.embed()
		for k := streams - 1; k >= 0; k-- { // in reverse, so that stream 0 is still cached when the backward pass starts with it
			t.forward(k)
		}
		t.watch.end(streamsAhead)
		if t.logits != nil {
			t.predict(t.logits, t.index[done:])
			t.predictBySkill(t.index[done:])
		} else if err := t.learn(); err != nil {
			return err
		}
	}
	return nil
}

// sum adds the rows a and b, and writes the result to its first argument.
func (t *thread) sum(to, a, b []float32) {
	t.adds = vector.AddArgs{Dst: &to[0], A: &a[0], B: &b[0], N: t.x.width}
	t.e.tiles.ops.Add(&t.adds)
}

// embed computes each answer's LSTM input x.
func (t *thread) embed() {
	h := t.x.width
	w := &t.wave
	p := &t.e.w.params
	t.sumRows(len(w.skill), t.x.by(t.order), rows{h, p.es}.by(w.skill), rows{h, p.ei}.by(w.row), rows{h, p.a}.by(w.right))
}
