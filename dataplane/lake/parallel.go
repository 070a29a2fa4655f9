package lake

import (
	"cmp"
	"context"
	"math"
	"runtime"
	"runtime/debug"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// These constants limit the number of goroutines, to save memory on machines with many cores. Each goroutine needs tens
// of megabytes for compressors, plus the dictionaries of its part. There is at most one goroutine per eventsPerWorker
// events, and per memoryPerWorker bytes of the process's memory limit. The parts in progress hold at most about one event
// per memoryPerEvent bytes of that limit. No limit reduces the number below two.
const (
	eventsPerWorker = 1 << 20
	memoryPerWorker = 256 << 20
	memoryPerEvent  = 512     // an event in progress takes up to about 64 bytes, so the parts take up to an eighth of the memory
	assumedMemory   = 4 << 30 // replaces an unknown limit
)

// workersFor returns the number of goroutines for n parts or shards with the given total number of events.
func workersFor(n int, events int64) int {
	memoryLimit := debug.SetMemoryLimit(-1) // a negative value only reads the limit
	return workersWithin(runtime.GOMAXPROCS(0), memoryLimit, n, events)
}

// workersWithin is like workersFor for a number of cores and a memory limit in bytes, which is math.MaxInt64 if it is unknown.
func workersWithin(cores int, memoryLimit int64, n int, events int64) int {
	const minWorkers = 2
	if memoryLimit == math.MaxInt64 {
		memoryLimit = assumedMemory
	}
	eventsAtOnce := memoryLimit / memoryPerEvent
	eventsPerPart := max(events/int64(max(n, 1)), 1)
	workers := max(minWorkers, min(events/eventsPerWorker, memoryLimit/memoryPerWorker, eventsAtOnce/eventsPerPart))
	return int(min(workers, int64(n), int64(cores)))
}

// inParallel processes n parts or shards concurrently. events is their total number of events. Each goroutine calls
// newWorker once, and then calls the returned function for each part that it takes. Results must not depend on the
// number of goroutines.
func inParallel(ctx context.Context, n int, events int64, newWorker func() func(ctx context.Context, k int) error) error {
	var next atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for range workersFor(n, events) {
		group.Go(func() error {
			work := newWorker()
			for k := int(next.Add(1)) - 1; k < n; k = int(next.Add(1)) - 1 {
				if err := ctx.Err(); err != nil { // check here, because encoding is slow and ignores ctx
					return err
				}
				if err := work(ctx, k); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// writeInParallel is like inParallel for workers that return a blob for each part, or nil for an empty part. It stores
// the blobs and returns their hashes. A blob is stored while its worker encodes the next part, so that the CPU is not
// idle while the store syncs its disk.
func writeInParallel(ctx context.Context, b Blobs, n int, events int64, newWorker func() func(k int) ([]byte, error)) ([]string, error) {
	hashes := make([]string, n)
	writes, ctx := errgroup.WithContext(ctx)
	writes.SetLimit(workersFor(n, events))
	err := inParallel(ctx, n, events, func() func(context.Context, int) error {
		encode := newWorker()
		return func(_ context.Context, k int) error {
			data, err := encode(k)
			if err != nil || data == nil {
				return err
			}
			writes.Go(func() (err error) {
				if err = ctx.Err(); err == nil {
					hashes[k], err = Write(ctx, b, data)
				}
				return err
			})
			return nil
		}
	})
	return hashes, cmp.Or(writes.Wait(), err) // prefer the write error: a failed write cancels the workers, which then report only the cancellation
}
