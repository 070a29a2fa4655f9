package itemreport

import (
	"sync"
	"sync/atomic"
)

// forEachRange divides [0, n) into ranges of the given size, and calls work for each range on up to the given number of threads.
func forEachRange(threads, n, size int, work func(from, to int)) {
	var claimed atomic.Int64
	run := func() {
		for {
			from := int(claimed.Add(int64(size))) - size
			if from >= n {
				return
			}
			work(from, min(from+size, n))
		}
	}
	var running sync.WaitGroup
	defer running.Wait()
	for range min(threads, (n+size-1)/size) - 1 {
		running.Go(run)
	}
	run()
}
