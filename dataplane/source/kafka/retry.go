package kafka

import (
	"context"
	"errors"
	"time"

	"cohort/dataplane/support/sleep"

	"github.com/twmb/franz-go/pkg/kerr"
)

// newTopicTimeout is how long a topic may be unknown before it counts as missing: brokers learn of
// a new topic one after the other.
const newTopicTimeout = 2 * time.Second

// retryMomentary calls op until it returns no error that passes by itself, such as during the
// election of a leader, for at most the source's timeout. It returns the last error.
func (k *Source) retryMomentary(ctx context.Context, op func(context.Context) error) error {
	start := time.Now()
	return retry(ctx, k.timeout, op, func(err error) bool {
		if errors.Is(err, kerr.UnknownTopicOrPartition) {
			return time.Since(start) < newTopicTimeout
		}
		return kerr.IsRetriable(err)
	})
}

// retry calls op until it succeeds or passes says that its error does not pass by itself, for at
// most timeout. It returns the last error that op gave before the time was up.
func retry(ctx context.Context, timeout time.Duration, op func(context.Context) error, passes func(error) bool) error {
	limited, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	var last error
	for {
		err := op(limited)
		if err == nil {
			return nil
		}
		if last == nil || limited.Err() == nil {
			last = err // an attempt that the timeout cut short says less than the one before
		}
		if !passes(err) || !sleep.For(limited, fetchPause) {
			break
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return last
}
