package lake

import (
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

// inParallel works on n parts or shards, which have so many events in all, on all cores. Each goroutine calls newWorker once, and what that
// returns for each of its parts. The number of goroutines must not affect any result.
func inParallel(ctx context.Context, n int, events int64, newWorker func() func(ctx context.Context, k int) error) error {
	const least = 2
	workers := max(least, min(events/eventsPerWorker, eventsAtOnce*int64(n)/max(events, 1)))
	var next atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for range min(workers, int64(n), int64(runtime.GOMAXPROCS(0))) {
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
