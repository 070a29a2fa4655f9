package erasure

import (
	"context"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/dataplane/lake"
)

// NewSearch returns a function like Find that remembers its earlier passes, as the leader does.
func NewSearch(blobs lake.Blobs) func(context.Context, *state.View, time.Time) (Found, error) {
	return (&search{blobs: blobs, metrics: newMetrics()}).find
}
