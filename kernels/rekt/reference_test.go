package rekt

import (
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"cohort/kernels"
)

// reference is the model in float64, written from its equations and not from the contract's code:
// only the layout of the weights and the random words are shared. It has no backward pass; gradients
// are finite differences.
type reference struct {
	s kernels.Shape
	w []float64 // in the order of Params.Data
	d kernels.Dropout

	train bool // whether items are hidden at random, as in training

	// floors caches each answer's floor, keyed by sequence id and answer index. The first call fills it and later calls
	// reuse it, because no gradient flows through a floor.
	floors map[[2]int]float64
}

func squash(x float64) float64 { return 1 / (1 + math.Exp(-x)) }

// memory is the LSTM state of one student, skill or item.
type memory struct {
	h, c []float64
	last int
}

// buckets holds the smallest gap that maps to each of the rows 1 to 15 of a gap table.
var buckets = []int{1, 2, 3, 4, 5, 7, 9, 13, 17, 25, 33, 49, 65, 97, 129}

// length returns the bucket of a pause given in seconds.
func (r *reference) length(seconds float64, unknown bool) int {
	const day = 86400
	switch {
	case unknown:
		return 1
	case r.s.Clocks == 1 && seconds < 600:
		return 2
	}
	for n, end := range []float64{1, 3, 10, 30, 120, 600, 3600, day / 4, 1.5 * day, 4 * day, 10 * day, 25 * day, 60 * day} {
		if seconds < end {
			return n + 2
		}
	}
	return 15
}

// logits returns the logit of every answer, including the first.
func (r *reference) logits(q kernels.Sequence) (out []float64) {
	h, at := r.s.Hidden, 0
	tensor := func(n int) []float64 { at += n; return r.w[at-n : at] }
	es, ei, answered := tensor(r.s.Skills*h), tensor((r.s.Items+1)*h), tensor(2*h)
	var lstm [3][3][]float64
	for k := range lstm {
		lstm[k] = [3][]float64{tensor(h * 4 * h), tensor(h * 4 * h), tensor(4 * h)}
	}
	var join [4][]float64
	for k := range join {
		join[k] = tensor(h * h)
	}
	bias, skillGap, itemGap, w, b := tensor(h), tensor(16*h), tensor(17*h), tensor(h), tensor(1)
	var rhythm, roots [3][]float64
	for k := 0; k < 3 && r.s.Clocks > 0; k++ {
		rhythm[k], roots[k] = tensor(9*h), tensor(7*h)
	}
	keep := func(v []float64, t, place int) []float64 {
		kept := make([]float64, h)
		for u := range kept {
			if r.d.Keeps(q.ID, 0, t, place*h+u) {
				kept[u] = v[u] / (1 - r.d.Rate)
			}
		}
		return kept
	}
	known := map[[2]int]*memory{} // keyed by stream and by skill or item id
	before := known               // the states that are visible to the current question
	for t := range len(q.In) + 1 {
		at := t
		if q.Known != nil && t > 0 {
			at = int(q.Known[t-1])
		}
		if at == t {
			before = maps.Clone(known)
		}
		asked := int(q.In[0]) % r.s.Skills
		if t > 0 {
			asked = int(q.Ask[t-1])
		}
		keys := [3][2]int{{0, 0}, {1, asked}, {2, int(q.Items[t])}}
		hidden := q.Items[t] == 0 || r.train &&
			kernels.Philox([2]uint32{r.d.Seed, kernels.PurposeUnknown}, [4]uint32{r.d.Epoch, q.ID, uint32(t)})[0] < hiddenBelow
		row := int(q.Items[t])
		if row > r.s.Items {
			row = 0
		}
		a, gaps, left := append([]float64{}, bias...), [3]int{}, slices.Clone(w)
		for k := 0; k < 3 && r.s.Clocks > 0; k++ {
			m, length := before[keys[k]], 0
			if m != nil && (k < 2 || !hidden) {
				length = r.length(float64(q.Asked[t]-q.Answered[m.last])/1000, q.Asked[t] == 0 || q.Answered[m.last] == 0)
			}
			for u := range a {
				a[u] += rhythm[k][min(length, 8)*h+u]
				for n := 9; n <= length; n++ {
					left[u] -= roots[k][(n-9)*h+u] * roots[k][(n-9)*h+u]
				}
			}
		}
		for k, key := range keys {
			m := before[key]
			if m == nil || k == 2 && hidden {
				continue
			}
			for n, first := range buckets {
				if at-m.last >= first {
					gaps[k] = n + 1
				}
			}
			for n, v := range keep(m.h, t, 4+k) {
				for u := range a {
					a[u] += v * join[k][n*h+u]
				}
			}
		}
		seen := row
		if hidden {
			seen, gaps[2] = 0, 16
		}
		question := make([]float64, h)
		for u := range question {
			question[u] = es[asked*h+u] + ei[seen*h+u]
		}
		z := b[0]
		for n, v := range keep(question, t, 3) {
			for u := range a {
				a[u] += v * join[3][n*h+u]
			}
		}
		for u := range a {
			a[u] = math.Max(a[u]+skillGap[gaps[1]*h+u]+itemGap[gaps[2]*h+u], 0)
		}
		forgotten := 0.0
		for u, v := range keep(a, t, 7) {
			z += v * w[u]
			forgotten += v * (w[u] - left[u])
		}
		if id := [2]int{int(q.ID), t}; r.s.Floor {
			if _, ok := r.floors[id]; !ok {
				r.floors[id] = b[0]
				for u := range h {
					fresh := bias[u] + skillGap[u] + itemGap[gaps[2]/16*16*h+u] + rhythm[0][u] + rhythm[1][u] + rhythm[2][u]
					for n, v := range question {
						fresh += v * join[3][n*h+u]
					}
					r.floors[id] += math.Max(fresh, 0) * w[u]
				}
			}
			forgotten = forgotten / (1 + forgotten) * math.Max(z-r.floors[id], 0)
		}
		out = append(out, z-forgotten)
		if t == len(q.In) {
			break
		}
		x := make([]float64, h)
		for u := range x {
			x[u] = es[asked*h+u] + ei[row*h+u] + answered[int(q.In[t])/r.s.Skills*h+u]
		}
		for k, key := range keys {
			if k == 2 && q.Items[t] == 0 {
				continue
			}
			m := known[key]
			if m == nil {
				m = &memory{h: make([]float64, h), c: make([]float64, h)}
			}
			known[key] = m.next(keep(x, t, k), lstm[k], t)
		}
	}
	return out
}

// next is one step of an LSTM; columns of the weights are gate·H + unit.
func (m *memory) next(x []float64, w [3][]float64, t int) *memory {
	n := len(x)
	gate := func(g, u int) float64 {
		z := w[2][g*n+u]
		for k := range x {
			z += x[k]*w[0][k*4*n+g*n+u] + m.h[k]*w[1][k*4*n+g*n+u]
		}
		return z
	}
	out := &memory{h: make([]float64, n), c: make([]float64, n), last: t}
	for u := range n {
		out.c[u] = squash(gate(1, u))*m.c[u] + squash(gate(0, u))*math.Tanh(gate(2, u))
		out.h[u] = squash(gate(3, u)) * math.Tanh(out.c[u])
	}
	return out
}

func (r *reference) loss(seqs []kernels.Sequence) (total float64) {
	for _, q := range seqs {
		labels := append([]uint8{kernels.Unasked}, q.Right...)
		if q.First {
			labels[0] = uint8(int(q.In[0]) / r.s.Skills)
		}
		for t, z := range r.logits(q) {
			if labels[t] != kernels.Unasked {
				total += math.Max(z, 0) - z*float64(labels[t]) + math.Log1p(math.Exp(-math.Abs(z)))
			}
		}
	}
	return total
}

// drawn returns n random sequences of up to longest steps. Skills and items repeat. Some items have no embedding, some
// answers have no item, and some answers are not asked.
func drawn(s kernels.Shape, n, longest int) []kernels.Sequence {
	word := func(id, t, k int) int {
		return int(kernels.Philox([2]uint32{7, 98}, [4]uint32{uint32(id), uint32(t)})[k] >> 1)
	}
	seqs := make([]kernels.Sequence, n)
	for id := range seqs {
		q := &seqs[id]
		q.ID = uint32(1000 * id)
		steps := 1 + word(id, 1<<20, 0)%longest
		skillAt := func(t int) int32 { return int32(word(id, t, 0) % s.Skills) }
		for t := range steps {
			right := word(id, t, 2) % 2
			q.In = append(q.In, skillAt(t)+int32(s.Skills*right))
			q.Ask = append(q.Ask, skillAt(t+1))
			q.Right = append(q.Right, uint8(word(id, t+1, 2)%2))
			if word(id, t, 3)%9 == 0 {
				q.Right[t] = kernels.Unasked
			}
		}
		for t := range steps + 1 {
			q.Items = append(q.Items, int32(word(id, t, 1)%(s.Items+4)))
		}
	}
	return seqs
}

// inMoments returns copies of the sequences in which random groups of answers are submitted together.
func inMoments(seqs []kernels.Sequence) []kernels.Sequence {
	all := slices.Clone(seqs)
	for k := range all {
		q, first := &all[k], int32(0)
		for t := range q.In {
			if kernels.Philox([2]uint32{7, 96}, [4]uint32{q.ID, uint32(t)})[0]%3 == 0 {
				first = int32(t) + 1
			}
			q.Known = append(q.Known, first)
		}
	}
	return all
}

// withClocks returns copies of the sequences with times added. The pauses cover all buckets, some times are unknown,
// and some questions are asked before the previous answer was given.
func withClocks(seqs []kernels.Sequence) []kernels.Sequence {
	all := slices.Clone(seqs)
	for k := range all {
		q, now := &all[k], int64(1e12)
		q.Asked, q.Answered = nil, nil
		for t := range len(q.In) + 1 {
			w := kernels.Philox([2]uint32{7, 95}, [4]uint32{q.ID, uint32(t)})
			now += int64(math.Pow(10, 2+float64(w[0]%800)/100)) - 500 // up to 115 days
			asked, answered := now, now+int64(w[1]%20000)
			if now = answered; w[2]%11 == 0 {
				asked = 0
			}
			if w[3]%11 == 0 {
				answered = 0
			}
			q.Asked, q.Answered = append(q.Asked, asked), append(q.Answered, answered)
		}
	}
	return all
}

// clocked returns s with the given clocks.
func clocked(s kernels.Shape, clocks int) kernels.Shape {
	s.Clocks = clocks
	return s
}

// floored returns s with two clocks and a floor.
func floored(s kernels.Shape) kernels.Shape {
	s.Clocks, s.Floor = TwoClocks, true
	return s
}

// withFirstAnswers returns copies of the sequences, with First set on every other one.
func withFirstAnswers(seqs []kernels.Sequence) []kernels.Sequence {
	all := slices.Clone(seqs)
	for k := range all {
		all[k].First = k%2 == 0
	}
	return all
}

// begun returns initial weights in which the tensors that normally start at zero are random too.
func begun(s kernels.Shape, seed uint32) *kernels.Params {
	p := kernels.InitParams(s, seed)
	for k, v := range p.Data {
		if v == 0 {
			p.Data[k] = float32(kernels.UniformWithin(0.3, kernels.Philox([2]uint32{seed, 97}, [4]uint32{uint32(k)})[0]))
		}
	}
	return p
}

// contractOf computes the gradient sums and counters of the sequences with the plain implementation in
// contract_test.go.
func contractOf(p *kernels.Params, drop kernels.Dropout, seqs []kernels.Sequence) (sums []int64, count [kernels.CountLen]int64) {
	sums = make([]int64, len(p.Data))
	c := &contract{shape: p.Shape, p: viewOf(p.Shape, p.Data), drop: drop, sums: viewOf(p.Shape, sums)}
	for _, q := range seqs {
		c.gradients(q)
	}
	return sums, c.count
}

// samples returns the offsets of some entries of every tensor.
func samples(s kernels.Shape, each int) (all []int) {
	first := 0
	for _, t := range s.Tensors() {
		for k := 0; k < t.Len(); k += 1 + t.Len()/each {
			all = append(all, first+k)
		}
		first += t.Len()
	}
	return all
}

// sumsToSlopes converts fixed-point sums to float64 gradients. For the tensors F, it repeats the computation of
// deriveForgetting.
func sumsToSlopes(p *kernels.Params, sums []int64) []float64 {
	all := make([]float64, len(sums))
	for k, q := range sums {
		all[k] = float64(q) / kernels.FixedOne
	}
	first, h := 0, p.Shape.Hidden
	for _, t := range p.Shape.Tensors() {
		if strings.HasSuffix(t.Name, ".F") {
			for u := range h {
				sum := 0.0
				for n := 6; n >= 0; n-- {
					at := first + n*h + u
					sum += all[at]
					all[at] = -2 * float64(p.Data[at]) * sum
				}
			}
		}
		first += t.Len()
	}
	return all
}

func TestReferenceGradients_MatchFiniteDifferences(t *testing.T) {
	each, least := 8, 80
	if testing.Short() {
		each, least = 5, 50
	} else if os.Getenv("COHORT_DRAWS") == "all" { // as in "make soak"
		each, least = 24, 250
	}
	for clocks, rate := range []float64{0, 0.3, 0.2, 0.25} {
		t.Run(fmt.Sprintf("dropout-%g", rate), func(t *testing.T) {
			t.Parallel()
			if testing.Short() && clocks <= TwoClocks {
				t.Skip("the model with a floor has all features: make test-all runs the others")
			}
			s := clocked(NewShape(4, 3, 32), clocks)
			if clocks > TwoClocks {
				s = floored(s)
			}
			drop := kernels.Dropout{Seed: 8, Epoch: 4, Rate: rate}
			seqs, p := drawn(s, 6, 14), begun(s, 11)
			if rate == 0.2 {
				seqs = inMoments(seqs)
			}
			if seqs = withClocks(seqs); s.Floor {
				seqs = withFirstAnswers(seqs)
			}
			sums, count := contractOf(p, drop, seqs)
			slopes := sumsToSlopes(p, sums)
			r := &reference{s: s, d: drop, train: true, floors: map[[2]int]float64{}}
			for _, v := range p.Data {
				r.w = append(r.w, float64(v))
			}
			if want, got := r.loss(seqs), float64(count[kernels.CountLoss])/kernels.FixedOne; math.Abs(got-want) > 1e-4 {
				t.Errorf("loss %g, want %g", got, want)
			}
			worst, checked := 0.0, 0
			for _, k := range samples(s, each) {
				const step = 1e-6
				old := r.w[k]
				r.w[k] = old + step
				up := r.loss(seqs)
				r.w[k] = old - step
				slope := (up - r.loss(seqs)) / (2 * step)
				r.w[k] = old
				if got := slopes[k]; slope != 0 || got != 0 {
					worst = math.Max(worst, math.Abs(got-slope))
					checked++
				}
			}
			t.Logf("%d of %d weights: largest error of a gradient %.2g", checked, len(r.w), worst)
			if worst > 2e-5 || checked < least {
				t.Errorf("the gradients of %d weights are off by up to %g", checked, worst)
			}
		})
	}
}
