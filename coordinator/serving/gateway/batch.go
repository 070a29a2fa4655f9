package gateway

import (
	"context"
	"fmt"
	"time"
)

// A request to /invocations is a batch if its body is larger than batchSize. Batches are expected to be slow on every
// replica, so a slow batch is not hedged, that is, not sent to a second replica as well.
const (
	batchSize    = 64 << 10         // bytes
	batchTimeout = 60 * time.Second // for the whole batch; the same timeout as in MLflow's scoring server
)

// errBatchTimeout means that a batch took longer than batchTimeout.
var errBatchTimeout = fmt.Errorf("the batch timed out after %.0f s: send fewer sequences per request", batchTimeout.Seconds())

// withTimeouts returns the context for a request with the given body size, and the timeout for a single replica. For a
// batch, the replica's timeout is longer than the context's, so the context expires first.
func withTimeouts(ctx context.Context, size int) (context.Context, context.CancelFunc, time.Duration) {
	if size <= batchSize {
		return ctx, func() {}, replicaTimeout
	}
	ctx, cancel := context.WithTimeoutCause(ctx, batchTimeout, errBatchTimeout)
	return ctx, cancel, 2 * batchTimeout
}
