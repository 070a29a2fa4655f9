package graph

import (
	"errors"
	"fmt"
	"slices"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/errgroup"

	"cohort/kernels"
	"cohort/kernels/cpu"
)

// Engine is a dkt.Backend for cells that have no fused kernel. It computes each sequence's gradients with a float64
// Gorgonia graph and then converts them to fixed point. The results therefore do not depend on the number of processes
// or threads, or on the order of the sequences. They are not bit-identical to the arithmetic that kernels/DESIGN.md
// specifies. The embedded CPU engine turns the summed gradients into weight updates.
type Engine struct {
	*cpu.Engine // does everything except Load, Gradients and Logits

	cell    Cell
	threads int
	forward forward
	graphs  []*lru.Cache[int, *compiled] // one cache per thread, keyed by a narrowModel's number of skills
}

// maxGraphs is the capacity of each thread's graph cache, which has one entry per narrowModel size. It is enough for
// windows of 500 answers.
const maxGraphs = 32

var errMissingEntry = errors.New("graph: the gradient sums have the wrong shape, or lack an entry for an input in the batch")

// New returns an engine with the given number of threads. It rejects a shape with inputs besides skill and correctness,
// that is, with Kinds or Levels set.
func New(s kernels.Shape, c Cell, threads int) (*Engine, error) {
	if s.Kinds != 0 || s.Levels != 0 {
		return nil, fmt.Errorf("graph: shape %+v has additional inputs, but this engine supports only skill and correctness", s)
	}
	e, err := cpu.New(s, cpu.Options{Path: cpu.Portable})
	if err != nil {
		return nil, fmt.Errorf("graph: %w", err)
	}
	made := &Engine{Engine: e, cell: c}
	made.SetThreads(threads)
	return made, nil
}

// SetThreads changes the number of threads. It may be called between steps, and between calls of Logits.
func (e *Engine) SetThreads(threads int) {
	e.threads = max(threads, 1)
	for len(e.graphs) < e.threads {
		graphs, _ := lru.NewWithEvict(maxGraphs, func(_ int, k *compiled) { k.close() }) // fails only for a capacity below 1
		e.graphs = append(e.graphs, graphs)
	}
}

// FreeIdleThreads frees the graphs of the threads that SetThreads has removed.
func (e *Engine) FreeIdleThreads() {
	for _, graphs := range e.graphs[e.threads:] {
		graphs.Purge()
	}
}

// ThreadBytes estimates the memory of a thread's graphs, for sequences of at most the given number of answers.
func ThreadBytes(s kernels.Shape, answers int) int64 {
	const bytesPerParameter = 48 // a graph's float64 copies of the weights and their gradients
	s.Skills = min(s.Skills, answers)
	s.Embed = 0 // as in a narrowModel
	graphs := min(1+s.Skills/sizeStep, maxGraphs)
	return int64(1+graphs) * bytesPerParameter * int64(s.ParamCount())
}

// Close frees the graphs and ends the engine's goroutines.
func (e *Engine) Close() error {
	for _, graphs := range e.graphs {
		graphs.Purge()
	}
	e.graphs = nil
	return e.Engine.Close()
}

// Load sets the parameters for the following steps. p must not change until the next Load.
func (e *Engine) Load(p *kernels.Params) error {
	e.forward = forward{p, e.cell}
	return e.Engine.Load(p)
}

// Gradients runs the forward and backward passes over the sequences. It stores the gradients of their summed loss in g,
// along with the loss and the number of answers. If a value is out of range, it returns a *kernels.NonFiniteError and
// leaves g undefined.
func (e *Engine) Gradients(seqs []kernels.Sequence, d kernels.Dropout, g *kernels.Sums) error {
	if e.forward.p == nil || g.Shape != e.forward.p.Shape || len(g.Data) != g.Len() {
		return errMissingEntry
	}
	clear(g.Data)
	parts := make([][]int64, e.threads)
	var group errgroup.Group
	for k := range parts {
		group.Go(func() error {
			mine := *g
			mine.Data = make([]int64, len(g.Data))
			for i := k; i < len(seqs); i += e.threads {
				if err := e.addSequence(k, &mine, seqs[i], d); err != nil {
					return err
				}
			}
			parts[k] = mine.Data
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return err //nolint:wrapcheck // the error comes from this package
	}
	for _, part := range parts {
		for i, v := range part {
			g.Data[i] += v
		}
	}
	if g.OnTable != nil {
		g.OnTable()
	}
	return nil
}

// addSequence adds the gradients and the loss of one sequence to g, using the given thread's graphs.
func (e *Engine) addSequence(thread int, g *kernels.Sums, s kernels.Sequence, d kernels.Dropout) error {
	small, own := e.narrowTo(s)
	k, err := e.graphsFor(thread, small.p.Shape)
	if err != nil {
		return err
	}
	grad := make([]float64, len(small.p.Data))
	loss, err := k.run(small.p, own, maskOf(d), grad)
	if err != nil {
		return fmt.Errorf("sequence %d: %w", s.ID, err)
	}
	fixed := &fixedPoint{sequence: s.ID}
	small.scatter(g, grad, fixed)
	if fixed.err != nil {
		return fixed.err
	}
	q, ok := kernels.ToFixed(float32(loss))
	if !ok {
		return &kernels.NonFiniteError{Tensor: "loss", Sequence: s.ID, Step: -1}
	}
	g.Counters()[kernels.CountAnswers] += int64(s.Answers())
	g.Counters()[kernels.CountLoss] += q
	return nil
}

// graphsFor returns a thread's graphs for a narrow model of shape s, compiling them on a cache miss.
func (e *Engine) graphsFor(thread int, s kernels.Shape) (k *compiled, err error) {
	k, ok := e.graphs[thread].Get(s.Skills)
	if !ok {
		if k, err = compileGraphs(s, e.cell); err == nil {
			e.graphs[thread].Add(s.Skills, k)
		}
	}
	return k, err
}

// maskOf converts the dropout settings d to a Mask.
func maskOf(d kernels.Dropout) Mask {
	if d.Rate == 0 {
		return Keep
	}
	return func(s kernels.Sequence, l, t, u int) float64 {
		if !d.Keeps(s.ID, l, t, u) {
			return 0
		}
		return 1 / (1 - d.Rate)
	}
}

// Logits runs the forward pass without dropout and sets z[i] to the logits of seqs[i]. z[i] must be as long as
// seqs[i].In. It returns a *kernels.NonFiniteError if a logit is not finite.
func (e *Engine) Logits(seqs []kernels.Sequence, z [][]float32) error {
	if e.forward.p == nil || len(z) != len(seqs) {
		return errors.New("graph: Load must be called first, and the output needs one slice of logits for each sequence")
	}
	var group errgroup.Group
	group.SetLimit(e.threads)
	for k, s := range seqs {
		if len(z[k]) != len(s.In) || len(s.Ask) != len(s.In) {
			return fmt.Errorf("graph: the lengths differ: sequence %d has %d steps and %d target skills, and its output buffer holds %d logits",
				s.ID, len(s.In), len(s.Ask), len(z[k]))
		}
		group.Go(func() error { return e.forward.logits(s, z[k]) })
	}
	return group.Wait() //nolint:wrapcheck // the error comes from this package
}

// fixedPoint converts a sequence's gradients to fixed point and keeps the first error.
type fixedPoint struct {
	sequence uint32
	err      error
}

func (d *fixedPoint) add(tensor string, to []int64, from []float64) {
	for k, v := range from {
		q, ok := kernels.ToFixed(float32(v))
		if !ok && d.err == nil {
			d.err = &kernels.NonFiniteError{Tensor: tensor, Sequence: d.sequence, Step: -1}
		}
		to[k] += q
	}
}

// sortedIndexOf returns the index of id in the sorted slice ids, or -1 if it is absent.
func sortedIndexOf(ids []int32, id int32) int {
	k, ok := slices.BinarySearch(ids, id)
	if !ok {
		return -1
	}
	return k
}
