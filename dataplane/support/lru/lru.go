// Package lru implements a least recently used (LRU) cache whose capacity is measured in bytes.
package lru

import (
	"math"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// Cache holds the values that were used last, as many as fit into a number of bytes. Its methods may be
// called from any goroutine.
type Cache[K comparable, V any] struct {
	limit int64
	size  func(K, V) int64

	mu    sync.Mutex // guards below
	cache *simplelru.LRU[K, V]
	bytes int64 // of all that it holds
}

// New returns a cache of so many bytes. size returns about how many a value takes with its key, and must
// always return the same for both.
func New[K comparable, V any](limit int64, size func(K, V) int64) *Cache[K, V] {
	c := &Cache[K, V]{limit: limit, size: size}
	// It fails only for a length below 1.
	c.cache, _ = simplelru.NewLRU(math.MaxInt, func(key K, v V) { c.bytes -= size(key, v) })
	return c
}

// Get returns the value of a key; the zero value if there is none.
func (c *Cache[K, V]) Get(key K) V {
	c.mu.Lock()
	defer c.mu.Unlock()
	v, _ := c.cache.Get(key)
	return v
}

// Put stores a value, and drops others where room is needed. The last one always stays.
func (c *Cache[K, V]) Put(key K, v V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cache.Remove(key)
	c.cache.Add(key, v)
	c.bytes += c.size(key, v)
	for c.bytes > c.limit && c.cache.Len() > 1 {
		c.cache.RemoveOldest()
	}
}

// Size returns how many values the cache holds, and their bytes.
func (c *Cache[K, V]) Size() (values int, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cache.Len(), c.bytes
}
