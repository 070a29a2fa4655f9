package vector

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
)

// ErrFloatMode means that foreign code in the process has changed how a thread rounds.
var ErrFloatMode = errors.New("cpu: this thread has the wrong floating-point mode: it must round to nearest and keep subnormals")

// Pool runs a phase of work on several threads at once. It uses the caller's goroutine and helper goroutines that live
// as long as the pool, so a phase starts no goroutines and allocates nothing. Its methods are not safe for concurrent
// use.
type Pool struct {
	phase   func(thread int) error
	helpers []helper       // helpers[k] serves thread k+1
	errs    []error        // each thread's error in the last phase
	running sync.WaitGroup // counts the helpers' unfinished tasks in this phase
	left    atomic.Int32   // mirrors the counter of the WaitGroup above, which cannot be polled
	caller  spinner
	exited  sync.WaitGroup // waits for the helper goroutines to exit
}

// helper holds the state that Run shares with one goroutine of the pool.
type helper struct {
	wake    chan struct{}
	pending atomic.Bool // set until the task starts; whichever goroutine clears the flag runs the task
}

// NewPool returns a pool with the given number of threads, at least one. Call Close to stop its goroutines.
func NewPool(threads int) *Pool {
	p := &Pool{}
	p.start(threads)
	return p
}

// SetThreads changes the number of threads, which is at least one. No phase may be running.
func (p *Pool) SetThreads(threads int) {
	if max(threads, 1) != p.Threads() {
		p.Close()
		p.start(threads)
	}
}

// start starts the helper goroutines.
func (p *Pool) start(threads int) {
	p.errs = make([]error, max(threads, 1))
	p.helpers = make([]helper, max(threads, 1)-1)
	for k := range p.helpers {
		h := &p.helpers[k]
		h.wake = make(chan struct{}, 1)
		p.exited.Go(func() {
			var s spinner
			for range h.wake {
				p.runPending(h, k+1)
				s.await(func() bool { return len(h.wake) > 0 })
			}
		})
	}
}

// runPending runs a helper's task unless it has already started.
func (p *Pool) runPending(h *helper, thread int) {
	if h.pending.CompareAndSwap(true, false) {
		p.errs[thread] = runOnThread(thread, p.phase)
		p.running.Done()
		p.left.Add(-1)
	}
}

// Threads returns the number of threads.
func (p *Pool) Threads() int { return len(p.errs) }

// Run calls f once for each thread number, starting at 0, and waits for all calls. It returns the error of the
// lowest-numbered thread that failed.
//
// The calls must not wait for each other: after its own task, the caller runs any tasks that have not started, because
// waking or scheduling a goroutine can take longer than a short phase.
func (p *Pool) Run(f func(thread int) error) error {
	p.phase = f
	p.running.Add(len(p.helpers))
	p.left.Add(int32(len(p.helpers)))
	for k := range p.helpers {
		p.helpers[k].pending.Store(true)
		select {
		case p.helpers[k].wake <- struct{}{}:
		default: // a signal from an earlier phase is still pending
		}
	}
	p.errs[0] = runOnThread(0, f)
	for k := range p.helpers {
		p.runPending(&p.helpers[k], k+1)
	}
	p.caller.await(func() bool { return p.left.Load() == 0 })
	p.running.Wait()
	for _, err := range p.errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// runOnThread calls f, or returns ErrFloatMode if the OS thread has the wrong floating-point mode.
func runOnThread(k int, f func(int) error) error {
	if !FloatModeIsRight() {
		return ErrFloatMode
	}
	return f(k)
}

// Close ends the goroutines and waits for them. No phase may be running.
func (p *Pool) Close() {
	for k := range p.helpers {
		close(p.helpers[k].wake)
	}
	p.helpers = nil
	p.exited.Wait()
}

// spinner polls briefly before its thread sleeps, because waking a thread takes longer than the short phases of a small
// model's step. It backs off when polling fails, as happens when threads share cores.
type spinner struct{ misses int }

const (
	spinRounds = 256 // maximum number of rounds, about 0.2 ms in total
	spinPolls  = 256 // polls per round; other goroutines may run between rounds
	spinMisses = 6   // cap on spinner.misses; each failed wait halves the number of rounds
)

// await polls until ready returns true or its budget of rounds runs out.
func (s *spinner) await(ready func() bool) {
	for range spinRounds >> s.misses {
		for range spinPolls {
			if ready() {
				s.misses = max(s.misses-2, 0)
				return
			}
		}
		runtime.Gosched()
	}
	s.misses = min(s.misses+1, spinMisses)
}
