package team

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"cohort/dataplane/support/panics"
	"cohort/worker/task"
)

// partBytes is the memory of a part's compressors and buffers.
const partBytes = 16 << 20

// PartsAtOnce returns how many parts of a dataset a task may compute at once now. costs has the number of events that each part reads.
func PartsAtOnce(env task.Env, costs []int64, bytesPerEvent int64) int {
	largest := int64(0)
	for _, cost := range costs {
		largest = max(largest, cost)
	}
	affordable := env.Memory.MaxThreads(partBytes + bytesPerEvent*largest)
	return env.Threads(min(max(len(costs), 1), affordable))
}

// runParallel computes independent parts concurrently, using at most the given number of cores, and waits for them. The most costly
// parts start first, so that the cores finish at about the same time. It returns the first error in argument order, so that the
// error does not depend on timing.
func runParallel(ctx context.Context, cores int, parts []part) error {
	order := make([]int, len(parts))
	for k := range order {
		order[k] = k
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(parts[b].cost, parts[a].cost) })
	errs := make([]error, len(parts))
	var group errgroup.Group
	group.SetLimit(max(cores, 1))
	for _, k := range order {
		group.Go(func() error {
			errs[k] = ctx.Err()
			if errs[k] == nil {
				errs[k] = panics.Catch(ctx, parts[k].compute)
			}
			return nil
		})
	}
	_ = group.Wait() // the errors are in errs
	return cmp.Or(errs...)
}
