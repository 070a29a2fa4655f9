package rekt

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"

	"cohort/kernels"
	"cohort/kernels/vector"
)

// Options say how an engine computes. None of them changes a bit of the results.
type Options struct {
	Threads int         // number of goroutines that compute a step; 0 means 1
	Path    vector.Path // empty means the fastest
}

// Engine computes training steps and evaluations for one shape. Its methods must not be called
// concurrently. A step is Begin, Gradients, Reduce, Norm if it is wanted, and Update.
type Engine struct {
	shape   kernels.Shape
	path    vector.Path
	tiles   tiles
	w       weights
	packing atomic.Int32 // the next task of weights.pack, for whichever thread is free
	pool    *vector.Pool
	threads []*thread
	dealer  kernels.Partitioner
	checker kernels.Check
	step    step
	ask     asking      // of Logits
	bySkill [][]float32 // output of LogitsAndBySkill; nil outside of that call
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
	for range e.pool.Threads() {
		e.threads = append(e.threads, newThread(e))
	}
	return e, nil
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

// load is Load. It also calls meanwhile, on one of the threads.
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

// runParts deals the sequences to the threads. Each thread checks its own, and then run is called for it.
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
		return cmp.Or(e.step.Check(seqs), err) // the first invalid sequence, whatever the number of threads
	}
	return nil
}

// HideItems says whether the questions of Logits are on the skill alone from now on, as if nobody knew
// which item is asked. The items of earlier answers are known all the same.
func (e *Engine) HideItems(hide bool) {
	if e.ask = byItem; hide {
		e.ask = bySkill
	}
}

// Logits computes without dropout. It sets z[i], which has the length of seqs[i].In, to the logits
// of the asked answers. The error is a *kernels.NonFiniteError for the first logit that is not
// finite.
func (e *Engine) Logits(seqs []kernels.Sequence, z [][]float32) error {
	if err := e.checker.Room(seqs, z); err != nil {
		return err
	}
	err := e.runParts(seqs, func(_ int, t *thread) error {
		t.drop, t.logits, t.ask = kernels.Dropout{}, z, e.ask
		return t.runWaves()
	})
	if err != nil {
		return err
	}
	return e.checker.Logits(seqs, z)
}

// Gradients runs forward and backward over this member's sequences of the step that Begin has begun,
// and computes its sums. The error is a *kernels.NonFiniteError if a number left its range.
func (e *Engine) Gradients(seqs []kernels.Sequence, d kernels.Dropout, _ kernels.Reduction) error {
	err := e.runParts(seqs, func(k int, t *thread) error {
		t.drop, t.logits, t.ask = d, nil, toLearn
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
