package evaluate

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"cohort/dataplane/support/panics"
	"cohort/worker/budget"
)

// Limits of the memory that the running parts of a plan take together.
const (
	partBytesPerAnswer = 24       // of a typical part, per test answer
	partBytesPerThread = 64 << 20 // the parts' budget grows with the task's threads
	partsInEstimate    = 4        // the stage's memory estimate covers this many parts at any size
)

// partsAtOnce returns how many parts of a plan may run at the same time. Every thread gets a part, unless the test set is so large
// that the parts would exceed partBytesPerThread or the worker's spare memory.
func partsAtOnce(memory *budget.Budget, threads, testAnswers int) int {
	partBytes := int64(max(testAnswers, 1)) * partBytesPerAnswer
	affordable := min(int64(threads)*partBytesPerThread/partBytes, int64(memory.MaxThreads(partBytes)))
	return int(min(int64(threads), max(affordable, partsInEstimate)))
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
