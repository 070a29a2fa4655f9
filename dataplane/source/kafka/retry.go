package kafka

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"cohort/dataplane/support/sleep"
)

// newTopicTimeout is how long a topic may be unknown before it counts as missing. A new topic's metadata takes time to
// reach every broker.
const newTopicTimeout = 2 * time.Second

// retryTransient retries op while it fails with transient errors, such as during a leader election. It gives up after
// the source's timeout, and returns the last error.
func (k *Source) retryTransient(ctx context.Context, op func(context.Context) error) error {
	start := time.Now()
	return retry(ctx, k.timeout, op, func(err error) bool {
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			return time.Since(start) < newTopicTimeout
		}
		return kerr.IsRetriable(err)
	})
}

// retry calls op until it succeeds, fails with an error that is not transient, or timeout expires. It returns the
// last error that occurred before the timeout.
func retry(ctx context.Context, timeout time.Duration, op func(context.Context) error, isTransient func(error) bool) error {
	limited, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	var last error
	for {
		err := op(limited)
		if err == nil {
			return nil
		}
		if last == nil || limited.Err() == nil {
			last = err // otherwise keep the previous error, which says more than a timeout
		}
		if !isTransient(err) || !sleep.For(limited, fetchPause) {
			break
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return last
}
