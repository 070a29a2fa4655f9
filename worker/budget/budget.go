// Package budget divides the memory that a worker's tasks have not reserved.
//
// The scheduler's estimates cover a task with one thread, and a replica without its cache. The remaining memory is spare. The
// cache of knowledge states may fill half of it, and the tasks' additional threads a third. The rest is room for garbage.
package budget

import (
	"cmp"
	"math"
	"sync"
)

const (
	// heapPercent is the part of the limit below which the garbage collector keeps the process.
	heapPercent = 90
	// assumedLimit replaces an unknown limit.
	assumedLimit = 2 << 30
	// idleBytes is the memory of a worker without tasks.
	idleBytes = 48 << 20

	// The scheduler reserves nothing for a small task or replica, so the budget assumes these sizes.
	minTaskBytes    = 64 << 20
	minReplicaBytes = 4 << 20
)

// Budget tracks the memory of one worker. Its methods may be called from any goroutine.
type Budget struct {
	limit int64

	mu       sync.Mutex // guards the fields below
	reserved int64
	tasks    int64 // without replicas
}

// New returns the budget of a worker that may use limit bytes. 0 means unknown.
func New(limit int64) *Budget { return &Budget{limit: cmp.Or(limit, assumedLimit)} }

// ReserveTask counts the bytes that the scheduler has granted to a task, until release is called.
func (b *Budget) ReserveTask(granted int64) (release func()) {
	return b.reserve(max(granted, minTaskBytes), 1)
}

// ReserveReplica is like ReserveTask for a replica, which has no additional threads.
func (b *Budget) ReserveReplica(granted int64) (release func()) {
	return b.reserve(max(granted, minReplicaBytes), 0)
}

func (b *Budget) reserve(bytes, tasks int64) (release func()) {
	b.add(bytes, tasks)
	return func() { b.add(-bytes, -tasks) }
}

func (b *Budget) add(bytes, tasks int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reserved += bytes
	b.tasks += tasks
}

// CacheBytes returns the current capacity of the cache of knowledge states. It is at least 1/32 of the limit, so that a fully
// reserved worker does not replay a history for every request.
func (b *Budget) CacheBytes() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return max(b.spareBytes()/2, b.limit/32)
}

// MaxThreads returns how many threads a task can afford now, if each takes threadBytes of scratch memory. The result is at
// least 1. A nil Budget affords any number.
func (b *Budget) MaxThreads(threadBytes int64) int {
	if b == nil || threadBytes <= 0 {
		return math.MaxInt
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	perTask := b.spareBytes() / 3 / max(b.tasks, 1)
	return 1 + int(perTask/threadBytes)
}

// spareBytes returns the memory that is not reserved. The caller holds b.mu.
func (b *Budget) spareBytes() int64 { return max(b.limit*heapPercent/100-idleBytes-b.reserved, 0) }
