package rekt

import (
	"unsafe"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// Places of dropout: a unit's number in the random words is place·H + unit.
const (
	placeInput    = 0 // x into the LSTM of each stream
	placeQuestion = 3
	placeState    = 4 // h of each stream into the head
	placeOutput   = 7
	places        = 8
)

// thread is the memory that one goroutine of an engine computes in. It grows to the largest wave.
type thread struct {
	e      *Engine
	wave   wave
	drop   kernels.Dropout
	ask    asking
	logits [][]float32 // where to write the logits of each of the call's sequences; nil when training
	sums   sums
	watch  watch

	x       rows   // [answers][H]: what an answer gives to the LSTMs; on the way back, its gradient
	keep    []byte // [answers][H]: a bit for each unit of the places that dropout keeps
	gain    float32
	streams [streams]stream
	heads
	floors floors

	skillSum, itemSum []int32          // of each answer, its rows of the step's sums of Es and Ei
	order             []int32          // 0, 1, 2 …
	zeros             []float32        // [H]
	starts            []unsafe.Pointer // where the chains of a product begin

	xs, hs, dgs []unsafe.Pointer // of the steps of a stream, see addWeights
	runs        chainRuns
	outer       *vector.OuterSum

	// Arguments of primitives. They are fields, so that a call allocates nothing.
	product  vector.ProductArgs
	forwards vector.ForwardArgs
	backs    vector.BackwardArgs
	scales   vector.ScaleArgs
	adds     vector.AddArgs
	positive vector.PositiveArgs
	keeps    vector.KeepArgs
	scores   vector.ScoreArgs

	rowSums      vector.SumRowsArgs
	rowDrops     vector.DropRowsArgs
	rowPositives vector.PositiveRowsArgs
	rowDots      vector.DotRowsArgs
	rowFixes     vector.FixRowsArgs
}

// apart is how many floats lie between rows that would else be a power of two apart: a chain over many of them would have
// them all in a few sets of the cache.
const apart = 16

// stream is the state of one stream's LSTM: a row for each step, in the order of chains.
type stream struct {
	x     rows             // [H]: its input, after dropout
	gates rows             // [4H + apart]: pre-activations, then gates; after the backward pass dG
	begin []unsafe.Pointer // each row of gates, where the chains over h begin
	h     rows             // [H + apart]: after the last unit comes a 1, which the gradient of the bias is multiplied by
	c     rows
	tc    rows // tanh c
	dh    rows // gradient of h from the head; then that of x
	after rows // [chains][H]: part of dh that comes from the step after
	carry rows // [chains][H]: dc·f of the step after
}

func newThread(e *Engine) *thread {
	h := e.shape.Hidden
	t := &thread{
		e: e, x: rows{width: h}, heads: newHeads(h), zeros: make([]float32, h), outer: vector.NewOuterSum(e.tiles.ops),
	}
	t.sums.items = kernels.NewPlaces(e.shape.Items + 1)
	t.output.grow(1)
	for k := range t.streams {
		t.streams[k] = stream{
			x: rows{width: h}, gates: rows{width: 4*h + apart}, c: rows{width: h}, h: rows{width: h + apart}, tc: rows{width: h}, dh: rows{width: h},
			after: rows{width: h}, carry: rows{width: h},
		}
	}
	return t
}

// grow makes room for the wave.
func (t *thread) grow() {
	w := &t.wave
	answers := len(w.skill)
	t.x.grow(answers)
	if need := answers * t.x.width; len(t.keep) < need {
		t.keep = make([]byte, need)
	}
	for n := len(t.order); n < answers; n++ {
		t.order = append(t.order, int32(n))
	}
	for k := range t.streams {
		t.streams[k].grow(&w.streams[k])
	}
}

func (s *stream) grow(c *chains) {
	n := c.steps()
	for _, r := range []*rows{&s.x, &s.c, &s.tc, &s.dh} {
		r.grow(n)
	}
	if s.h.grow(n) {
		for k := -1; k < len(s.h.data)/s.h.width; k++ {
			*(*float32)(s.h.address(k, s.c.width)) = 1
		}
	}
	s.after.grow(len(c.length))
	s.carry.grow(len(c.length))
	if s.gates.grow(n) {
		s.begin = s.gates.pointers()
	}
}

// runWaves runs the sequences of part, longest first, wave by wave: forward and, in training,
// backward.
func (t *thread) runWaves(seqs []kernels.Sequence, part []int) error {
	t.watch.start()
	for len(part) > 0 {
		part = t.wave.plan(t.e.shape, seqs, part, t.drop, t.ask)
		t.grow()
		t.readAsked()
		t.watch.end(planning)
		t.drawDropout()
		t.watch.end(dropout)
		t.embed()
		for k := range t.streams {
			t.forward(k)
		}
		t.watch.end(streamsAhead)
		if len(t.wave.asked) > 0 {
			t.join()
		}
		t.watch.end(headsAhead)
		if t.logits != nil {
			t.predict()
			t.predictBySkill()
			continue
		}
		if err := t.learn(); err != nil {
			return err
		}
	}
	return nil
}

// drawDropout draws the bits of all places of the wave's answers.
func (t *thread) drawDropout() {
	h := t.x.width
	if t.gain = 1; t.drop.Rate == 0 {
		for k := range t.keep[:len(t.wave.skill)*h] {
			t.keep[k] = 0xff
		}
		return
	}
	t.gain = t.drop.Gain()
	for k, q := range t.wave.seqs {
		for a := t.wave.first[k]; a < t.wave.first[k+1]; a++ {
			t.keeps = vector.KeepArgs{
				Dst: &t.keep[a*h], N: places * h / vector.KeepUnits, Key0: t.drop.Seed, Key1: kernels.PurposeDropout,
				C0: t.drop.Epoch, C1: q.ID, C2: uint32(a - t.wave.first[k]), Least: t.drop.DropThreshold(),
			}
			t.e.tiles.ops.Keep(&t.keeps)
		}
	}
}

// sum sets to to a + b.
func (t *thread) sum(to, a, b []float32) {
	t.adds = vector.AddArgs{Dst: &to[0], A: &a[0], B: &b[0], N: t.x.width}
	t.e.tiles.ops.Add(&t.adds)
}

// embed computes what each answer gives to the LSTMs.
func (t *thread) embed() {
	h, w, p := t.x.width, &t.wave, &t.e.w.params
	t.sumRows(len(w.skill), t.x.by(t.order), rows{h, p.es}.by(w.skill), rows{h, p.ei}.by(w.row), rows{h, p.a}.by(w.right))
}
