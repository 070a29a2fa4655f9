package rekt

import (
	"fmt"
	"slices"
	"testing"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// alone is the Reduction of a round with a single member.
type alone struct{}

func (alone) Seat() (rank, size int) { return 0, 1 }
func (alone) Start([]int64)          {}
func (alone) Wait() error            { return nil }

func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, s kernels.Shape, o Options) *Engine {
	t.Helper()
	e, err := New(s, o)
	ok(t, err)
	t.Cleanup(func() { ok(t, e.Close()) })
	return e
}

// every returns options for each path with three threads and, except for the slow portable path, with one thread.
func every() []Options {
	var all []Options
	for _, p := range vector.Paths() {
		if all = append(all, Options{Path: p, Threads: 3}); p != vector.Portable {
			all = append(all, Options{Path: p})
		}
	}
	return all
}

// spread expands the sums of a step to the full layout of Params.Data.
func spread(s *step) []int64 {
	h := s.shape.Hidden
	all := make([]int64, s.shape.ParamCount())
	v := viewOf(s.shape, all)
	for at, id := range s.skills.IDs {
		copy(v.es[int(id)*h:], s.sums.es[at*h:][:h])
	}
	for at, id := range s.items.IDs {
		copy(v.ei[int(id)*h:], s.sums.ei[at*h:][:h])
	}
	rest := (s.shape.Skills + s.shape.Items + 1) * h
	copy(all[rest:], s.data[len(s.sums.es)+len(s.sums.ei):len(s.data)-kernels.CountLen])
	return all
}

// The engine's results are bit-identical to those of the plain implementation in contract_test.go.
func TestEngine_MatchesReferenceExactly(t *testing.T) {
	for _, s := range []kernels.Shape{NewShape(4, 3, 32), NewShape(9, 40, 64)} {
		for clocks, rate := range []float64{0, 0.3, 0.2, 0.25} {
			if testing.Short() && (s.Hidden > 32 || clocks <= TwoClocks) {
				continue // in short mode, test only the model with Shape.Floor, which uses every feature
			}
			if s.Clocks = clocks; clocks > TwoClocks {
				s = floored(s)
			}
			seqs, p := withClocks(drawn(s, 640/s.Hidden, 20)), begun(s, 5)
			if clocks >= TwoClocks {
				seqs = withFirstAnswers(inMoments(seqs))
			}
			drop := kernels.Dropout{Seed: 3, Epoch: 2, Rate: rate}
			want, count := contractOf(p, drop, seqs)
			logits, c := make([][]float32, len(seqs)), &contract{shape: s, p: viewOf(s, p.Data)}
			for k := range seqs {
				logits[k] = c.forward(seqs[k])
			}
			for _, o := range every() {
				t.Run(fmt.Sprintf("%d/dropout-%g/%s/%d-threads", s.Hidden, rate, o.Path, max(o.Threads, 1)), func(t *testing.T) {
					e := open(t, s, o)
					ok(t, e.Begin(p, nil, nil, seqs))
					ok(t, e.Gradients(seqs, drop, alone{}))
					if got := e.Counters(); !slices.Equal(got, count[:]) {
						t.Errorf("counters %v, want %v", got, count)
					}
					got, first := spread(&e.step), 0
					for _, tensor := range s.Tensors() {
						if n := tensor.Len(); !slices.Equal(got[first:first+n], want[first:first+n]) {
							t.Errorf("the gradient of %s differs", tensor.Name)
						}
						first += tensor.Len()
					}
					z := make([][]float32, len(seqs))
					for k := range seqs {
						z[k] = make([]float32, len(seqs[k].In))
					}
					ok(t, e.Logits(seqs, z))
					for k := range seqs {
						if !slices.Equal(z[k], logits[k]) {
							t.Fatalf("logits of sequence %d are %v, want %v", k, z[k], logits[k])
						}
					}
				})
			}
		}
	}
}

// The sums do not depend on the division into waves. Each thread runs several waves, only some of which have
// wave.regular set. The test also makes lastAnswers.count reach maxCount, so that it is reset.
func TestEngine_SumsDoNotDependOnWaves(t *testing.T) {
	s := NewShape(20, 300, 32)
	seqs, p, drop := realistic(s, 24), begun(s, 5), kernels.Dropout{Seed: 3, Epoch: 2, Rate: 0.3}
	seqs[5].Right[1] = kernels.Unasked
	if vector.Best() == vector.Portable {
		seqs = seqs[:8]
	}
	e := open(t, s, Options{})
	ok(t, e.Begin(p, nil, nil, seqs))
	want := make([]int64, len(e.step.data))
	for k := range seqs {
		ok(t, e.Gradients(seqs[k:k+1], drop, alone{}))
		e.tiles.ops.AddSums(want, e.step.data)
	}
	for threads := 1; threads <= 3; threads++ {
		e := open(t, s, Options{Threads: threads})
		ok(t, e.Begin(p, nil, nil, seqs))
		for _, thread := range e.threads {
			thread.wave.skills.count = maxCount - 300
		}
		ok(t, e.Gradients(seqs, drop, alone{}))
		if !slices.Equal(e.step.data, want) {
			t.Errorf("with %d threads, the sums differ from those of one sequence at a time", threads)
		}
	}
}
