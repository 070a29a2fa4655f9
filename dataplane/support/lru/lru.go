// Package lru implements a least recently used (LRU) cache whose capacity is measured in bytes.
package lru

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// Cache holds the most recently used values, up to a total size in bytes. It is safe for concurrent use.
type Cache[K comparable, V any] struct {
	limit int64
	size  func(K, V) int64

	mu    sync.Mutex               // guards the fields below
	cache simplelru.LRUCache[K, V] // an interface, so that only the callers of New compile the implementation
	bytes int64                    // total size of the entries
}

// New returns a cache with a capacity of limit bytes. size estimates the bytes of an entry, and must always return the
// same result for the same key and value.
func New[K comparable, V any](limit int64, size func(K, V) int64) *Cache[K, V] {
	c := &Cache[K, V]{limit: limit, size: size}
	// NewLRU fails only for a capacity below 1.
	c.cache, _ = simplelru.NewLRU(math.MaxInt, func(key K, v V) { c.bytes -= size(key, v) })
	return c
}

// Get returns the value for a key, or the zero value if there is none.
func (c *Cache[K, V]) Get(key K) V {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, _ := c.cache.Get(key)
	return v
}

// Take is like Get, but also removes the entry. The caller may then change the value.
func (c *Cache[K, V]) Take(key K) V {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, _ := c.cache.Peek(key)
	c.cache.Remove(key)
	return v
}

// Put stores a value, and evicts the least recently used entries if necessary. The new value is kept even if it exceeds
// the capacity.
func (c *Cache[K, V]) Put(key K, v V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.put(key, v)
}

// GetOrPut returns the value for a key. If there is none, it stores and returns the result of create, so concurrent callers
// get the same value. create must not use the cache.
func (c *Cache[K, V]) GetOrPut(key K, create func() V) V {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, ok := c.cache.Get(key)
	if !ok {
		v = create()
		c.put(key, v)
	}
	return v
}

func (c *Cache[K, V]) put(key K, v V) {
	c.cache.Remove(key)
	c.cache.Add(key, v)
	c.bytes += c.size(key, v)
	for c.bytes > c.limit && c.cache.Len() > 1 {
		c.cache.RemoveOldest()
	}
}

// Size returns the number of entries and their total size in bytes.
func (c *Cache[K, V]) Size() (values int, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cache.Len(), c.bytes
}
