package backup

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/blobrefs"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/storage/badblock"
)

// ErrIncomplete means that a snapshot lacks blobs that its state needs.
var ErrIncomplete = errors.New("snapshot is incomplete")

// Incomplete returns an error that wraps ErrIncomplete and names the missing blobs, or nil if none is missing.
func (m *Manifest) Incomplete() error {
	if len(m.Missing) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s lacks %s", ErrIncomplete, m.Name, wire.LostBlobs{Count: len(m.Missing), Blobs: m.Missing}.Describe())
}

// findMissing returns the blobs that the state needs but that have no intact copy in the cluster. held marks the blobs
// that the cluster listed and that are now in the backup; findMissing updates it. A blob that the cluster has lost
// counts as missing even if an earlier save stored it, because the admin must learn of the loss before the earlier
// snapshot is pruned.
func (s *saver) findMissing(ctx context.Context, v *state.View, m *Manifest, held map[string]bool) (missing []wire.LostBlob, err error) {
	all, err := blobrefs.List(ctx, v, s.from.GetBlob)
	if err != nil {
		return nil, err
	}
	for _, hash := range m.Checkpoints {
		listed := slices.ContainsFunc(all, func(b blobrefs.Blob) bool { return b.Hash == hash })
		if !listed && !v.IsErased(hash) && !v.IsWrittenOff(hash) {
			all = append(all, blobrefs.Blob{Hash: hash, What: "checkpoint " + hash})
		}
	}
	suspect := map[string]bool{}
	for _, b := range v.LostBlobs().Blobs {
		suspect[b.Hash] = true
	}
	for _, b := range all {
		if held[b.Hash] && !suspect[b.Hash] && !b.Unreadable {
			continue
		}
		err := s.copyBlob(ctx, b.Hash)
		if err != nil && !isLost(err) {
			return nil, err
		}
		held[b.Hash] = err == nil && !b.Unreadable
		if !held[b.Hash] {
			missing = append(missing, wire.LostBlob{Hash: b.Hash, What: b.What})
		}
	}
	return missing, nil
}

// isLost reports whether an error from a Cluster means that it has no intact copy of a blob.
func isLost(err error) bool {
	return errors.Is(err, lake.ErrNotFound) || errors.Is(err, lake.ErrCorrupt)
}

// listMissing returns the blobs that a snapshot's state needs but that are not in its blob list.
func listMissing(ctx context.Context, from Reader, v *state.View, blobs []blob) (missing []wire.LostBlob, err error) {
	listed := make(map[string]bool, len(blobs))
	for _, b := range blobs {
		listed[b.hash] = true
	}
	all, err := blobrefs.List(ctx, v, func(ctx context.Context, hash string) (io.ReadCloser, error) {
		if !listed[hash] {
			return nil, lake.ErrNotFound
		}
		return from.Open(ctx, blobFile(hash))
	})
	for _, b := range all {
		if !listed[b.Hash] {
			missing = append(missing, wire.LostBlob{Hash: b.Hash, What: b.What})
		}
	}
	return missing, err
}

// RestoreBlob copies one blob from a backup location to a cluster. The error wraps fs.ErrNotExist if no snapshot has
// the blob, and ErrCorrupt if its file is corrupt. The cluster rejects a blob that it has erased.
func RestoreBlob(ctx context.Context, from Reader, hash string, to Target) error {
	if !lake.ValidHash(hash) {
		return fmt.Errorf("%q is not the hash of a blob", hash)
	}
	r, err := from.Open(ctx, blobFile(hash))
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, lake.Verify(r, hash))
	_ = r.Close() // read only
	switch {
	case errors.Is(err, lake.ErrCorrupt), errors.Is(err, zip.ErrChecksum):
		return fmt.Errorf("%w: %s was altered", ErrCorrupt, blobFile(hash))
	case err != nil:
		return badblock.Mark(err, ErrCorrupt)
	}
	return to.PutBlob(ctx, hash, func() (io.ReadCloser, error) { return from.Open(ctx, blobFile(hash)) })
}
