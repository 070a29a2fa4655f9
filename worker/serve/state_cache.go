package serve

import (
	"container/list"
	"sync"
)

// cacheBudget limits the total size of the state caches of several replicas. It evicts the least recently used state of
// any of them, so a busy course can use the memory that idle courses do not need.
type cacheBudget struct {
	mu      sync.Mutex // guards the fields below, and the fields of the budget's caches
	limit   int64      // in bytes
	entries list.List  // of *cacheEntry, most recently used first
	bytes   int64
}

// cacheEntry is a student's state in one replica's cache.
type cacheEntry struct {
	cache   *stateCache
	student string
	state   cachedState
	bytes   int64
}

// stateCache holds a replica's knowledge states. It is safe for concurrent use.
type stateCache struct {
	budget    *cacheBudget
	byStudent map[string]*list.Element
	bytes     int64
}

func newStateCache(budget *cacheBudget) *stateCache {
	return &stateCache{budget: budget, byStudent: map[string]*list.Element{}}
}

// get returns a student's state, or the zero value if it is not cached.
func (c *stateCache) get(student string) cachedState {
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	element := c.byStudent[student]
	if element == nil {
		return cachedState{}
	}
	c.budget.entries.MoveToFront(element)
	return element.Value.(*cacheEntry).state
}

// put stores a student's state. The state is kept even if it alone exceeds the budget.
func (c *stateCache) put(student string, state cachedState) {
	entry := &cacheEntry{cache: c, student: student, state: state, bytes: sizeOf(student, state)}
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	if old := c.byStudent[student]; old != nil {
		b.evict(old)
	}
	c.byStudent[student] = b.entries.PushFront(entry)
	c.bytes += entry.bytes
	b.bytes += entry.bytes
	b.evictExcess()
}

// size returns the number of cached states and their size in bytes.
func (c *stateCache) size() (students int, bytes int64) {
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	return len(c.byStudent), c.bytes
}

// clear drops all states, and returns their memory to the budget.
func (c *stateCache) clear() {
	c.budget.mu.Lock()
	defer c.budget.mu.Unlock()
	for _, element := range c.byStudent {
		c.budget.evict(element)
	}
}

// resize changes the limit, and reports whether it evicted states.
func (b *cacheBudget) resize(limit int64) (hasEvicted bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	before := b.bytes
	b.limit = limit
	b.evictExcess()
	return b.bytes < before
}

// evictExcess evicts the least recently used states until the rest fit, or one remains. The caller must hold b.mu.
func (b *cacheBudget) evictExcess() {
	for b.bytes > b.limit && b.entries.Len() > 1 {
		b.evict(b.entries.Back())
	}
}

// evict removes an entry from its cache. The caller must hold b.mu.
func (b *cacheBudget) evict(element *list.Element) {
	entry := b.entries.Remove(element).(*cacheEntry)
	delete(entry.cache.byStudent, entry.student)
	entry.cache.bytes -= entry.bytes
	b.bytes -= entry.bytes
}
