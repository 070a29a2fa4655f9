// Package cores lends a machine's idle CPU cores to the tasks that can use them.
//
// The scheduler reserves cores for a task once. A task that can vary its number of threads asks its Share before each step,
// and so takes and returns the unreserved cores without involving the coordinator.
package cores

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// All is the demand of work that can use any number of threads.
const All = math.MaxInt

const (
	// servingWindow is the time after a prediction request for which cores are kept free for the next requests.
	servingWindow = 10 * time.Second
	// coresPerServingCore is the number of cores of which one is then kept free.
	coresPerServingCore = 8
)

// Pool holds the cores of the workers in one process. Its methods may be called from any goroutine.
type Pool struct {
	total   int
	created time.Time
	// servingUntil is the time since created until which the replicas count as busy.
	servingUntil atomic.Int64

	mu        sync.Mutex // guards the fields below, and those of the shares
	shares    []*Share   // by descending priority, and then from oldest to newest
	isServing bool       // as of the last call of divide
}

// NewPool returns a pool with the given number of cores.
func NewPool(total int) *Pool { return &Pool{total: total, created: time.Now()} }

// NoteRequest records that a replica has received a request. Replicas reserve no cores, so the pool then lends fewer.
func (p *Pool) NoteRequest() { p.servingUntil.Store(int64(time.Since(p.created) + servingWindow)) }

// Share is one task's part of a Pool.
type Share struct {
	pool     *Pool
	priority int
	reserved int
	demand   int // the number of threads that the task can use
	cores    int // reserved and borrowed
}

// Reserve adds a task to which the scheduler has granted cores. Tasks with a higher priority borrow first. The caller must
// call Release.
func (p *Pool) Reserve(cores, priority int) *Share {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := &Share{pool: p, priority: priority, reserved: cores}
	p.shares = append(p.shares, s)
	slices.SortStableFunc(p.shares, func(a, b *Share) int { return cmp.Compare(b.priority, a.priority) })
	p.divide()
	return s
}

// Release returns all of the task's cores.
func (s *Share) Release() {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shares = slices.DeleteFunc(p.shares, func(other *Share) bool { return other == s })
	p.divide()
}

// Threads returns how many threads the task may use for its next piece of work, which can use at most demand threads. The
// result is at least 1. The demand holds until the next call.
func (s *Share) Threads(demand int) int {
	p := s.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if demand != s.demand || p.isServing != p.hasRequests() {
		s.demand = demand
		p.divide()
	}
	return max(min(s.cores, demand), 1)
}

// Cores returns the number of cores that the task has, whether reserved or borrowed.
func (s *Share) Cores() int {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	return s.cores
}

func (p *Pool) hasRequests() bool { return int64(time.Since(p.created)) < p.servingUntil.Load() }

// divide lends the spare cores, one at a time. The caller holds p.mu.
func (p *Pool) divide() {
	spare := p.total
	p.isServing = p.hasRequests()
	if p.isServing {
		spare -= max(p.total/coresPerServingCore, 1)
	}
	for _, s := range p.shares {
		s.cores = s.reserved
		spare -= s.reserved
	}
	for range spare {
		next := p.nextBorrower()
		if next == nil {
			return
		}
		next.cores++
	}
}

// nextBorrower returns the task that gets the next spare core, or nil if no task can use it. Among the tasks of the highest
// priority, it is the task with the fewest cores.
func (p *Pool) nextBorrower() (next *Share) {
	for _, s := range p.shares {
		comesFirst := next == nil || (s.priority == next.priority && s.cores < next.cores)
		if s.cores < s.demand && comesFirst {
			next = s
		}
	}
	return next
}
