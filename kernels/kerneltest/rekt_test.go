package kerneltest

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cohort/dataplane/support/seedtest"
	"cohort/dkt"
	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/kernels/cuda/rektcuda"
	"cohort/kernels/rekt"
)

// rektEngine is the interface shared by the CPU and GPU engines of rekt.
type rektEngine interface {
	dkt.Network
	HideItems(hide bool)
	Close() error
}

// twins is a Reduction that simulates several members with identical sums. It records the last vector passed to Start.
type twins struct {
	members int
	given   []int64
}

func (r *twins) Seat() (rank, size int) { return 0, r.members }
func (r *twins) Wait() error            { return nil }

func (r *twins) Start(v []int64) {
	r.given = slices.Clone(v)
	for k := range v {
		v[k] *= int64(r.members)
	}
}

// rektCase holds the inputs for a few training steps.
type rektCase struct {
	params  *kernels.Params
	seqs    []kernels.Sequence
	drop    kernels.Dropout
	members int
}

// rektSequence returns a random sequence with the given number of steps. Skills and items repeat, and some items have
// no embedding. Some answers have no item or no time, or are not asked. In about half of the sequences, some answers
// are submitted together.
func rektSequence(r *rand.Rand, s kernels.Shape, steps int) kernels.Sequence {
	q, now, skill := kernels.Sequence{ID: r.Uint32()}, int64(1e12), r.IntN(s.Skills)
	together, known := r.IntN(2) == 0, 0
	q.First = r.IntN(2) == 0
	for t := range steps {
		q.In = append(q.In, int32(skill+s.Skills*r.IntN(2)))
		skill = r.IntN(s.Skills)
		q.Ask, q.Right = append(q.Ask, int32(skill)), append(q.Right, []uint8{0, 1, 0, 1, kernels.Unasked}[r.IntN(5)])
		if r.IntN(3) == 0 {
			known = t + 1
		}
		if together {
			q.Known = append(q.Known, int32(known))
		}
	}
	unknown := func(at int64) int64 { return at * int64(min(1, r.IntN(12))) }
	for range steps + 1 {
		pause := []int64{1, 3, 10, 30, 120, 600, 3600, 6 * 3600, 36 * 3600, 4 * 86400, 10 * 86400, 25 * 86400, 60 * 86400}[r.IntN(13)]
		asked := now + []int64{1000 * pause, 1000*pause - 1, -5}[r.IntN(3)] // at or just below a pause bucket's boundary, or a negative pause
		now = asked + r.Int64N(20000)
		q.Items, q.Asked, q.Answered = append(q.Items, int32(r.IntN(s.Items+4))), append(q.Asked, unknown(asked)), append(q.Answered, unknown(now))
	}
	return q
}

// randomReKT returns a case with sequences of the given lengths and non-zero weights.
func randomReKT(s kernels.Shape, seed uint32, lengths ...int) rektCase {
	r := rand.New(rand.NewPCG(uint64(seed), 5))
	c := rektCase{params: kernels.InitParams(s, seed), drop: kernels.Dropout{Seed: seed, Epoch: 2, Rate: 0.3}, members: 2}
	for k := range c.params.Data {
		c.params.Data[k] += 0.1 * (r.Float32() - 0.5)
	}
	for _, steps := range lengths {
		c.seqs = append(c.seqs, rektSequence(r, s, steps))
	}
	c.seqs[0].Right[0] = 1 // training needs at least one labelled answer
	return c
}

// train runs two steps and returns all results by name. The second step clips the gradient. In that step this member
// gets only the first sequence, so some rows of its sums stay zero.
func (c rektCase) train(e rektEngine) (map[string][]float64, error) {
	p := &kernels.Params{Shape: c.params.Shape, Data: slices.Clone(c.params.Data)}
	m, v := make([]float32, len(p.Data)), make([]float32, len(p.Data))
	all, r := map[string][]float64{}, &twins{members: c.members}
	for step, own := range [][]kernels.Sequence{c.seqs, c.seqs[:1]} {
		if err := errors.Join(e.Begin(p, m, v, c.seqs[:len(c.seqs)-step*(len(c.seqs)/2)]), e.Gradients(own, c.drop, r)); err != nil {
			return nil, err
		}
		if err := e.Reduce(r); err != nil {
			return nil, err
		}
		if c.members > 1 {
			all["sum"] = appendFloats(all["sum"], r.given)
		}
		norm, err := e.Norm()
		all["counter"], all["norm"] = appendFloats(all["counter"], e.Counters()), append(all["norm"], norm)
		adam := kernels.AdamStep{Beta1: 0.9, Beta2: 0.999, Rate: 0.01, Root: 3, Epsilon: 1e-8, Decay: 0.001, Shrink: 0.7 * float32(step)}
		if err := errors.Join(err, e.Update(p, m, v, adam, false)); err != nil {
			return nil, err
		}
	}
	err := errors.Join(e.Settle(p, m, v), e.Load(p))
	all["weight"], all["moment 1"], all["moment 2"] = appendFloats(nil, p.Data), appendFloats(nil, m), appendFloats(nil, v)
	for _, hide := range []bool{false, true} {
		z := roomForLogits(c.seqs)
		e.HideItems(hide)
		err = errors.Join(err, e.Logits(c.seqs, z))
		all["logit"] = appendFloats(all["logit"], slices.Concat(z...))
	}
	return all, err
}

func roomForLogits(seqs []kernels.Sequence) (z [][]float32) {
	for _, q := range seqs {
		z = append(z, make([]float32, len(q.In)))
	}
	return z
}

// appendFloats appends values as float64. They must be exactly representable.
func appendFloats[T int64 | float32](to []float64, from []T) []float64 {
	for _, x := range from {
		to = append(to, float64(x))
	}
	return to
}

// rektEngines returns a CPU engine and an engine on the device. The caller closes them.
func rektEngines(t rapid.TB, s kernels.Shape, device cuda.Device) [2]rektEngine {
	t.Helper()
	processor, err := rekt.New(s, rekt.Options{})
	if err != nil {
		t.Fatal(err)
	}
	gpu, err := rektcuda.New(s, device)
	if err != nil {
		t.Fatal(err)
	}
	return [2]rektEngine{processor, gpu}
}

// sameReKT checks that a case gives the same results on a GPU as on the CPU.
func sameReKT(t rapid.TB, device cuda.Device, c rektCase) {
	t.Helper()
	var results [2]map[string][]float64
	for k, e := range rektEngines(t, c.params.Shape, device) {
		var err error
		results[k], err = c.train(e)
		if err := errors.Join(err, e.Close()); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"counter", "sum", "norm", "moment 1", "moment 2", "weight", "logit"} {
		want, got := results[0][name], results[1][name]
		if len(got) != len(want) {
			t.Fatalf("%s: %d numbers, on the processor %d", name, len(got), len(want))
		}
		if k, ok := differ(want, got); !ok {
			t.Fatalf("%s %d of %d is %g, on the processor %g", name, k, len(want), got[k], want[k])
		}
	}
}

func TestReKTOnGPU_MatchesCPUExactly(t *testing.T) {
	onEveryGPU(t, func(t *testing.T, device cuda.Device) {
		t.Helper()
		rapid.Check(t, func(t *rapid.T) {
			s := rekt.NewShape(rapid.IntRange(1, 6).Draw(t, "skills"), rapid.IntRange(0, 9).Draw(t, "items"), 32)
			s.Clocks = rapid.IntRange(rekt.NoClock, rekt.TwoClocks).Draw(t, "clocks")
			s.Floor = s.Clocks != rekt.NoClock && rapid.Bool().Draw(t, "floor")
			c := randomReKT(s, rapid.Uint32().Draw(t, "seed"), rapid.SliceOfN(rapid.IntRange(1, 9), 1, 4).Draw(t, "lengths")...)
			c.drop.Rate, c.members = rapid.SampledFrom([]float64{0, 0.1, 0.5}).Draw(t, "dropout"), rapid.IntRange(1, 2).Draw(t, "members")
			memory := 1<<19 + rapid.IntRange(0, 1<<20).Draw(t, "memory") // the device may fit anything from one sequence to all of them
			sameReKT(t, Limited{device, deviceLimits(rapid.IntRange(1, 8).Draw(t, "processors"), 0, memory)}, c)
		})
	})
}

// The test alternates between two cases: full-length windows, which cover all gap sizes, and models with more hidden
// units.
func TestReKTOnGPU_MatchesCPUAtFullSize(t *testing.T) {
	onEveryGPU(t, func(t *testing.T, device cuda.Device) {
		t.Helper()
		first := uint32(seedtest.Seed(t))
		for n := range max(2, *wide/4) {
			seed := first + uint32(n)
			s, lengths := rekt.NewShape(60, 150, 32), []int{200, 200, 1, 77}
			if n%2 == 1 {
				s, lengths = rekt.NewShape(3, 5, []int{64, 96, 128, 256}[n/2%4]), []int{12, 3}
			}
			s.Clocks = int(seed % 3)
			s.Floor = s.Clocks != rekt.NoClock && seed%4 > 0
			t.Logf("%d: %+v", n, s)
			sameReKT(t, device, randomReKT(s, seed, lengths...))
		}
	})
}

// Tiles cross the ends of sequences. The matrices' kernel has two groups, whose warps take several sequences each, and
// its last round leaves warps idle.
func TestReKTOnGPU_MatchesCPUOnManySequences(t *testing.T) {
	t.Parallel()
	s := rekt.NewShape(4, 6, 32)
	s.Clocks = rekt.TwoClocks
	s.Floor = true
	lengths := make([]int, 139)
	for k := range lengths {
		lengths[k] = 1 + k*k%5
	}
	lengths[70] = 37
	for _, down := range []bool{false, true} {
		sameReKT(t, GPU(t, down), randomReKT(s, 7, lengths...))
	}
}

// tensorOf returns the entries of a tensor of p.
func tensorOf(p *kernels.Params, name string) []float32 {
	data := p.Data
	for _, tensor := range p.Shape.Tensors() {
		if tensor.Name == name {
			return data[:tensor.Len()]
		}
		data = data[tensor.Len():]
	}
	return nil
}

// unaskedSequences returns sequences that have no gradients. They move a later sequence to another tile and another warp.
func unaskedSequences(s kernels.Shape, n int) (seqs []kernels.Sequence) {
	r := rand.New(rand.NewPCG(2, 5))
	for range n {
		q := rektSequence(r, s, 1)
		q.First = false
		q.Right[0] = kernels.Unasked
		seqs = append(seqs, q)
	}
	return seqs
}

func TestReKTOnGPU_ReportsSameOutOfRangeErrorsAsCPU(t *testing.T) {
	device, s := GPU(t, false), rekt.NewShape(1, 2, 32)
	for _, test := range []struct {
		tensor  string
		members int
		factors map[string]float32 // scale factors by tensor name
	}{
		{"logit", 1, map[string]float32{"skill.Wx": float32(math.NaN())}},
		{"the head", 1, map[string]float32{"Bo": 1e6, "w": 1e-6}},
		{"Wo", 1, map[string]float32{"Es": 1e7, "Wo": 1e-8}},
		{"the question", 1, map[string]float32{"Es": 0, "Ei": 0, "A": 0, "student.B": 0, "skill.B": 0, "item.B": 0, "Wo": 1e8}},
		{"the weights of an LSTM", 1, map[string]float32{"A": 1e9, "student.Wx": 1e-9}},
		{"the embeddings", 1, map[string]float32{"Es": 0, "Ei": 0, "A": 0, "student.Wx": 1e9}},
		{"a gradient", 1 << 26, nil},
	} {
		c := randomReKT(s, 1, 3)
		c.members, c.seqs[0].Right, c.seqs[0].Known = test.members, []uint8{kernels.Unasked, 1, kernels.Unasked}, nil
		if test.tensor != "logit" { // a NaN would also reach the chains of answers that are not asked
			c.seqs = append(unaskedSequences(s, 10), c.seqs...)
		}
		for name, factor := range test.factors {
			for k := range tensorOf(c.params, name) {
				tensorOf(c.params, name)[k] *= factor
			}
		}
		var found [2]*kernels.NonFiniteError
		for k, e := range rektEngines(t, s, device) {
			_, err := c.train(e)
			if !errors.As(errors.Join(err, e.Close()), &found[k]) {
				t.Fatalf("%s, engine %d: %v", test.tensor, k, err)
			}
		}
		if *found[1] != *found[0] || found[1].Tensor != test.tensor {
			t.Errorf("%s: the GPU says %q, the processor %q", test.tensor, found[1], found[0])
		}
	}
}

func TestReKTOnGPU_RejectsSameInputsAsCPU(t *testing.T) {
	s := rekt.NewShape(50, 50, 32)
	c, alone := randomReKT(s, 1, 2, 9), &twins{members: 1}
	negative, unanswered := c.seqs[0], c.seqs[0]
	negative.Items, unanswered.Right = []int32{1, -1, 1}, nil
	for _, e := range rektEngines(t, s, GPU(t, false)) {
		early := e.Logits(c.seqs, roomForLogits(c.seqs))
		if err := e.Begin(c.params, nil, nil, c.seqs[:1]); err != nil {
			t.Fatal(err)
		}
		for why, err := range map[string]error{
			"Load must be called first":           early,
			"does not belong to the current step": e.Gradients(c.seqs, c.drop, alone),
			"item -1":                             e.Gradients([]kernels.Sequence{negative}, c.drop, alone),
			"but 0 answers":                       e.Gradients([]kernels.Sequence{unanswered}, c.drop, alone),
			"holds the logits of 0 sequences":     e.Logits(c.seqs, nil),
			"cannot average the gradient":         errors.Join(e.Gradients(nil, c.drop, alone), e.Reduce(alone)),
		} {
			if !strings.Contains(fmt.Sprint(err), why) {
				t.Errorf("%T: want %q, got %v", e, why, err)
			}
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	}
}
