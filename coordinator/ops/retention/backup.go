package retention

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/blobrefs"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// SelectForBackup returns the blobs that belong in a backup of v; see ForBackup. held lists the stored blobs. If an
// unreadable manifest makes the selection impossible, SelectForBackup returns all but the listed leftovers.
func (s *Service) SelectForBackup(ctx context.Context, v *state.View, held []string) []string {
	selected, err := ForBackup(ctx, v, s.Files.Own, s.Blobs, held, s.State.WasSuperseded)
	if err != nil {
		s.Log.Warn("the snapshot includes unreferenced blobs because they could not be identified", "error", err)
		return omitLeftovers(ctx, v, s.Blobs, held)
	}
	return selected
}

// omitLeftovers returns held without the listed leftovers, except those that the state is known to have referenced since.
func omitLeftovers(ctx context.Context, v *state.View, blobs lake.Blobs, held []string) []string {
	declared, err := blobrefs.List(ctx, v, blobs.Get)
	if err != nil {
		return held
	}
	isReferenced := map[string]bool{}
	for _, b := range declared {
		isReferenced[b.Hash] = true
	}
	return slices.DeleteFunc(slices.Clone(held), func(hash string) bool { return v.IsLeftover(hash) && !isReferenced[hash] })
}

// ForBackup selects the blobs that belong in a backup of v. held is the sorted list of the stored blobs' hashes. The
// result has the blobs that v references, and the recent blobs, which the state may be about to reference. A blob is
// recent if it was used in the last hour or since a running job was submitted, and is not erased, superseded or a leftover.
func ForBackup(
	ctx context.Context, v *state.View, files Files, blobs lake.Blobs, held []string, superseded func(hash string) bool,
) (selected []string, err error) {
	since := UnusedSince(v, wire.LeastGrace, time.Now())
	isLeftover := newLeftoverTest(v)
	recent := map[string]bool{}
	for _, hash := range held {
		u, err := files.Usage(hash)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		recent[hash] = err == nil && u.Last.After(since) && !superseded(hash) && !v.IsErased(hash) && !isLeftover(hash, u.Last)
	}
	needed, err := findKept(ctx, v, blobs, held, func(hash string) bool { return !recent[hash] })
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(held), func(hash string) bool { return !needed[hash] && !recent[hash] }), nil
}
