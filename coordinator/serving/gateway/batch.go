package gateway

import (
	"context"
	"fmt"
	"time"
)

// A request to /invocations with a longer body than batchSize is a batch. It is expected to take
// long: the other replicas would be no faster, so it is not sent to them for that reason.
const (
	batchSize    = 64 << 10         // bytes
	batchTimeout = 60 * time.Second // for a batch in all, as MLflow's scoring server gives a request
)

// errBatchTimeout means that a batch took longer than batchTimeout.
var errBatchTimeout = fmt.Errorf("the batch timed out after %.0f s: send fewer sequences per request", batchTimeout.Seconds())

// withTimeouts returns the context for a request with a body of the given size, and how long one
// replica has to answer it. A batch ends by its context: its replica has more time than that.
func withTimeouts(ctx context.Context, size int) (context.Context, context.CancelFunc, time.Duration) {
	if size <= batchSize {
		return ctx, func() {}, attemptTimeout
	}
	ctx, cancel := context.WithTimeoutCause(ctx, batchTimeout, errBatchTimeout)
	return ctx, cancel, 2 * batchTimeout
}
