package evaluate

import (
	"cmp"
	"context"

	"golang.org/x/sync/errgroup"

	"cohort/dataplane/support/panics"
)

// runParallel runs independent functions concurrently, using at most the given number of cores, and waits for them. The
// functions start in argument order, so slow functions should come first. It returns the first error in argument order,
// so that the error does not depend on timing.
func runParallel(ctx context.Context, cores int, functions ...func() error) error {
	errs := make([]error, len(functions))
	var group errgroup.Group
	group.SetLimit(max(cores, 1))
	for k, f := range functions {
		group.Go(func() error {
			errs[k] = ctx.Err()
			if errs[k] == nil {
				errs[k] = panics.Catch(ctx, f)
			}
			return nil
		})
	}
	_ = group.Wait() // the errors are in errs
	return cmp.Or(errs...)
}
