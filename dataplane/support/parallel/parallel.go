// Package parallel divides work that cannot fail among goroutines.
package parallel

import (
	"sync"
	"sync/atomic"
)

// Run calls f(0) to f(threads-1) concurrently, and waits for them. It calls f(0) on the caller's goroutine, even if threads is 0.
func Run(threads int, f func(thread int)) {
	var running sync.WaitGroup
	for thread := 1; thread < threads; thread++ {
		running.Go(func() { f(thread) })
	}
	f(0)
	running.Wait()
}

// Ranges divides [0, n) into at most the given number of consecutive ranges, and calls f concurrently for each.
func Ranges(threads, n int, f func(from, end int)) {
	threads = max(min(threads, n), 1)
	Run(threads, func(k int) { f(n*k/threads, n*(k+1)/threads) })
}

// Chunks is like Ranges for work of uneven cost. The ranges have the given size, and each thread takes the next range when it is free.
func Chunks(threads, n, size int, f func(from, end int)) {
	var claimed atomic.Int64
	Run(min(threads, (n+size-1)/size), func(int) {
		for {
			from := int(claimed.Add(int64(size))) - size
			if from >= n {
				return
			}
			f(from, min(from+size, n))
		}
	})
}
