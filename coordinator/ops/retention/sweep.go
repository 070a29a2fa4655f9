package retention

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/blobrefs"
	"cohort/dataplane/lake"
)

// Files is a coordinator's local blob store.
type Files interface {
	List(after string, limit int) ([]string, error)
	Usage(hash string) (lake.Usage, error)
}

// Sums is a count of files and their total size.
type Sums struct {
	Files int
	Bytes int64
}

func (s *Sums) add(u lake.Usage) {
	s.Files++
	s.Bytes += u.Bytes
}

// Found classifies a coordinator's blobs.
type Found struct {
	Unneeded []string // unreferenced blobs that were not used during the grace period
	Gone     Sums     // totals of Unneeded
	Fresh    Sums     // totals of the unreferenced blobs that were used during the grace period
	Needed   Sums

	LastUse    map[string]time.Time // last use of each unreferenced blob
	Referenced map[string]bool
}

// listPageSize is how many files are listed at once.
const listPageSize = 10_000

// Find divides a coordinator's blobs into three classes: needed, unreferenced but recently used, and unneeded. A use is
// recent if it is later than the time since. Find lists the blobs before it calls view, which should return the latest
// state. A blob that becomes referenced after that call is not classed as unneeded, because it was used recently.
func Find(ctx context.Context, files Files, blobs lake.Blobs, since time.Time, view func() *state.View) (f Found, err error) {
	held := map[string]lake.Usage{}
	f.LastUse = map[string]time.Time{}
	for after := ""; ; {
		hashes, err := files.List(after, listPageSize)
		if err != nil {
			return f, err
		}
		if len(hashes) == 0 {
			break
		}
		for _, hash := range hashes {
			u, err := files.Usage(hash)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return f, err
			}
			if err == nil {
				held[hash] = u
			}
		}
		after = hashes[len(hashes)-1]
	}
	v := view()
	isLeftover := newLeftoverTest(v)
	mayGo := func(hash string) bool { return !held[hash].Last.After(since) || isLeftover(hash, held[hash].Last) }
	keep, err := findKept(ctx, v, blobs, slices.Sorted(maps.Keys(held)), mayGo)
	if err != nil {
		return f, err
	}
	f.Referenced = keep
	for hash, u := range held {
		switch {
		case keep[hash]:
			f.Needed.add(u)
		case u.Last.After(since):
			f.Fresh.add(u)
			f.LastUse[hash] = u.Last
		default:
			f.Gone.add(u)
			f.LastUse[hash] = u.Last
			f.Unneeded = append(f.Unneeded, hash)
		}
	}
	return f, nil
}

// findKept returns the blobs that must be kept: the result of Needed plus the result of blobrefs.List. held is the
// sorted list of stored blobs. isOld reports whether a blob is old enough to be dropped if it is not needed.
//
// findKept returns an error if any blob would be dropped while a manifest is lost. The blobs that the lost manifest
// lists look unneeded, so the loss of one small file would otherwise destroy a whole dataset.
func findKept(ctx context.Context, v *state.View, blobs lake.Blobs, held []string, isOld func(hash string) bool) (map[string]bool, error) {
	keep, err := Needed(ctx, v, blobs, func(hash string) bool { _, ok := slices.BinarySearch(held, hash); return ok })
	if err != nil || !slices.ContainsFunc(held, func(hash string) bool { return !keep[hash] && isOld(hash) }) {
		return keep, err
	}
	declared, err := blobrefs.List(ctx, v, blobs.Get)
	for _, b := range declared {
		if b.Unreadable {
			return nil, fmt.Errorf(`no blobs are removed while the manifest %s (%s) is lost; see "cohort operator verify"`, b.Hash, b.What)
		}
		keep[b.Hash] = true
	}
	return keep, err
}
