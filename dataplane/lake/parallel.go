package lake

import (
	"cmp"
	"context"
	"runtime"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// Each goroutine has compressors of some tens of megabytes, and the dictionaries of its part. So a machine with many cores starts one only
// for so many events, and only as many as have so many events in their parts together.
const (
	eventsPerWorker = 1 << 20
	eventsAtOnce    = 8 << 20
)

// workersFor returns how many goroutines work on n parts or shards, which have so many events in all.
func workersFor(n int, events int64) int {
	const least = 2
	workers := max(least, min(events/eventsPerWorker, eventsAtOnce*int64(n)/max(events, 1)))
	return int(min(workers, int64(n), int64(runtime.GOMAXPROCS(0))))
}

// inParallel works on n parts or shards, which have so many events in all, on all cores. Each goroutine calls newWorker once, and what that
// returns for each of its parts. The number of goroutines must not affect any result.
func inParallel(ctx context.Context, n int, events int64, newWorker func() func(ctx context.Context, k int) error) error {
	var next atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for range workersFor(n, events) {
		group.Go(func() error {
			work := newWorker()
			for k := int(next.Add(1)) - 1; k < n; k = int(next.Add(1)) - 1 {
				if err := ctx.Err(); err != nil { // encoding takes long and does not check ctx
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

// writeInParallel is inParallel for workers that encode a blob for each part, or nil for none. It stores the blobs and returns their hashes.
// A blob is stored while its worker encodes the next one, so that the CPU is not idle while the store syncs its disk.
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
	return hashes, cmp.Or(writes.Wait(), err) // a failed write cancels the workers, so its error is the cause
}
