package rekt

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// Options configure an engine. They do not affect the results.
type Options struct {
	Threads int         // number of goroutines that compute a step; 0 means 1
	Path    vector.Path // empty means the fastest
}

// Engine computes training steps and evaluations for one shape. Its methods must not be called concurrently. A step
// consists of Begin, Gradients, Reduce, optionally Norm, and Update.
type Engine struct {
	shape   kernels.Shape
	path    vector.Path
	tiles   tiles
	w       weights
	packing atomic.Int32 // number of the next weights.pack task; any free thread claims it
	pool    *vector.Pool
	threads []*thread // a prefix of created
	created []*thread // idle threads keep their memory, because the number of threads often returns to an earlier value
	dealer  kernels.Partitioner
	checker kernels.Check
	step    step
	ask     questionMode // whether Logits shows the items to the head; set by HideItems
	bySkill [][]float32  // output of LogitsAndBySkill; nil outside of that call
}

var (
	errShape     = errors.New("rekt: the parameters or optimizer moments do not match the model's shape")
	errNotLoaded = errors.New("rekt: Load must be called first")
	errNotBegun  = errors.New("rekt: Begin must be called before Gradients")
)

// New returns an engine for models of shape s. Close must be called to end its goroutines.
func New(s kernels.Shape, o Options) (*Engine, error) {
	if s.Architecture != Name {
		return nil, fmt.Errorf("rekt: the shape has architecture %q; expected rekt", s.Architecture)
	}
	if err := s.Check(); err != nil {
		return nil, err
	}
	if o.Path == "" {
		o.Path = vector.Best()
	}
	ops, err := vector.OpsOf(o.Path)
	if err != nil {
		return nil, err
	}
	e := &Engine{shape: s, path: o.Path, tiles: newTiles(ops), pool: vector.NewPool(o.Threads), checker: kernels.NewCheck(s), ask: byItem}
	e.w = newWeights(s)
	e.step = newStep(s)
	e.SetThreads(o.Threads)
	return e, nil
}

// SetThreads changes Options.Threads. It may be called between steps, and between calls of Logits.
func (e *Engine) SetThreads(threads int) {
	e.pool.SetThreads(threads)
	for len(e.created) < e.pool.Threads() {
		e.created = append(e.created, newThread(e))
	}
	e.threads = e.created[:e.pool.Threads()]
}

// Path returns the path in use.
func (e *Engine) Path() vector.Path { return e.path }

// Close ends the engine's goroutines. No method may be running.
func (e *Engine) Close() error {
	e.pool.Close()
	return nil
}

// Load prepares the parameters for the next steps. p must not change until the next Load.
func (e *Engine) Load(p *kernels.Params) error { return e.load(p, func() error { return nil }) }

// load implements Load. It also runs the callback on one thread, while the other threads start packing the weights.
func (e *Engine) load(p *kernels.Params, meanwhile func() error) error {
	if p.Shape != e.shape || len(p.Data) != e.shape.ParamCount() {
		return errShape
	}
	e.w.params = viewOf(p.Shape, p.Data)
	e.w.loaded = true
	e.packing.Store(0)
	return e.pool.Run(func(k int) (err error) {
		if k == 0 {
			err = meanwhile()
		}
		for task := e.packing.Add(1) - 1; task < packTasks; task = e.packing.Add(1) - 1 {
			e.w.pack(e.tiles, e.shape, int(task))
		}
		return err
	})
}

// runParts partitions the sequences among the threads. Each thread validates its sequences and then calls run.
func (e *Engine) runParts(seqs []kernels.Sequence, run func(k int, t *thread) error) error {
	if !e.w.loaded {
		return errNotLoaded
	}
	parts := e.dealer.Deal(seqs, len(e.threads))
	err := e.pool.Run(func(k int) error {
		t := e.threads[k]
		t.begin(seqs, parts[k])
		if err := e.step.Check(t.seqs); err != nil {
			return err
		}
		return run(k, t)
	})
	if err != nil {
		return cmp.Or(e.step.Check(seqs), err) // report the first invalid sequence, regardless of the number of threads
	}
	return nil
}

// HideItems sets whether later calls to Logits predict by skill alone, ignoring which item is asked. The items of
// earlier answers are still used.
func (e *Engine) HideItems(hide bool) {
	e.ask = byItem
	if hide {
		e.ask = bySkill
	}
}

// Logits runs the forward pass without dropout and sets z[i] to the logits of seqs[i]. z[i] must be as long as
// seqs[i].In. If a logit is not finite, Logits returns a *kernels.NonFiniteError for the first such logit.
func (e *Engine) Logits(seqs []kernels.Sequence, z [][]float32) error {
	if err := e.checker.Room(seqs, z); err != nil {
		return err
	}
	err := e.runParts(seqs, func(_ int, t *thread) error {
		t.drop = kernels.Dropout{}
		t.logits = z
		t.ask = e.ask
		return t.runWaves()
	})
	if err != nil {
		return err
	}
	return e.checker.Logits(seqs, z)
}

// Gradients runs the forward and backward passes over this member's sequences of the step started by Begin, and
// computes the member's sums. It returns a *kernels.NonFiniteError if a value is out of range.
func (e *Engine) Gradients(seqs []kernels.Sequence, d kernels.Dropout, _ kernels.Reduction) error {
	err := e.runParts(seqs, func(k int, t *thread) error {
		t.drop = d
		t.logits = nil
		t.ask = toLearn
		if err := t.sums.reset(&e.step, t.seqs, &t.memory); err != nil {
			return err
		}
		if err := t.runWaves(); err != nil {
			return err
		}
		e.step.clearShare(k, len(e.threads))
		return nil
	})
	if err != nil {
		return err
	}
	return e.pool.Run(func(k int) error {
		e.step.total(e.threads, k)
		return nil
	})
}
