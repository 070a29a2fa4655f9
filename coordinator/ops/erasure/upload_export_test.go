package erasure

import (
	"context"

	"cohort/coordinator/cluster/state"
	"cohort/dataplane/lake"
)

// FindOnlyInUploads is the part of the preview that reads uploads.
var FindOnlyInUploads = findOnlyInUploads

// HasErasableUploads is the leader's hourly check.
func HasErasableUploads(ctx context.Context, v *state.View, blobs lake.Blobs) bool {
	return (&search{blobs: blobs}).hasErasableUploads(ctx, v)
}
