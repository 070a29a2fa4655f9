package blobs

import (
	"context"
	"fmt"
	"io"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// erasureFilter wraps the local store so that it neither accepts nor serves erased blobs. List still returns erased blobs
// until they are removed.
type erasureFilter struct {
	Own
	isErased func(hash string) bool
}

// errErased is returned for an attempt to store an erased blob.
var errErased error = &wire.Error{ //nolint:gochecknoglobals // never modified
	Code:    wire.CodeConflict,
	Message: "this file contains data of an erased student: remove the student and upload it again (attempt log segments that were written off are also rejected)",
}

// Put implements lake.Blobs. It stores the blob first, and removes it again if it is erased. There is no race: if the
// blob is erased after this check, the erasure finds the stored blob and removes it.
func (r *erasureFilter) Put(ctx context.Context, from io.Reader) (hash string, size int64, err error) {
	if hash, size, err = r.Own.Put(ctx, from); err != nil || !r.isErased(hash) {
		return hash, size, err
	}
	if err := r.Remove(hash); err != nil {
		return "", 0, err
	}
	return "", 0, errErased
}

// Get implements lake.Blobs.
func (r *erasureFilter) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if r.isErased(hash) {
		return nil, fmt.Errorf("%w: %s contained data of an erased student", lake.ErrNotFound, hash)
	}
	return r.Own.Get(ctx, hash)
}

// Has implements lake.Blobs.
func (r *erasureFilter) Has(ctx context.Context, hash string) (bool, error) {
	if r.isErased(hash) {
		return false, nil
	}
	return r.Own.Has(ctx, hash)
}
