package blobs

import (
	"context"
	"sync"

	"cohort/coordinator/wire"
)

// Leftovers is the cluster's list of leftovers; see wire.UpdateLeftovers. Its methods are called from several goroutines.
type Leftovers interface {
	// Has reports whether a blob is listed.
	Has(hash string) bool
	// DroppedWeights returns the weights that erasures have removed from their versions. These may not be listed, because a version
	// can serve for weeks after all disks were cleaned. It is slow.
	DroppedWeights(ctx context.Context) map[string]bool
	// Referenced returns the blobs that the state references. It is slow, may call Store.Get, and has one caller at a time.
	Referenced(ctx context.Context) (map[string]bool, error)
	// Update commits a change of the list.
	Update(ctx context.Context, c wire.UpdateLeftovers) error
}

func (s *Store) isLeftover(hash string) bool { return s.Leftovers != nil && s.Leftovers.Has(hash) }

// copyFilter reports whether Sync should copy a blob.
type copyFilter func(hash string) (bool, error)

// newCopyFilter returns a filter that rejects leftovers and dropped weights, unless the state references them.
func (s *Store) newCopyFilter(ctx context.Context) copyFilter {
	listDropped := sync.OnceValue(func() map[string]bool { return s.Leftovers.DroppedWeights(ctx) })
	listReferenced := sync.OnceValues(func() (map[string]bool, error) { return s.Leftovers.Referenced(ctx) })
	return func(hash string) (bool, error) {
		needsReference := s.Leftovers != nil && (s.Leftovers.Has(hash) || listDropped()[hash])
		if !needsReference {
			return true, nil
		}
		referenced, err := listReferenced()
		return referenced[hash], err
	}
}

// liftLeftover removes a blob from the list, because a client is about to reference it. A failure loses nothing, because no
// coordinator deletes a blob that is referenced or was just used.
func (s *Store) liftLeftover(ctx context.Context, hash string) {
	s.updateIfListed(ctx, hash, wire.UpdateLeftovers{Lift: []string{hash}})
}

// relistLeftover makes the coordinators check their disks again, because this coordinator has copied a listed blob.
func (s *Store) relistLeftover(ctx context.Context, hash string) {
	s.updateIfListed(context.WithoutCancel(ctx), hash, wire.UpdateLeftovers{Add: []string{hash}})
}

func (s *Store) updateIfListed(ctx context.Context, hash string, c wire.UpdateLeftovers) {
	if !s.isLeftover(hash) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	if err := s.Leftovers.Update(ctx, c); err != nil {
		s.Logger.Warn("the list of an erasure's leftovers could not be updated", "hash", hash, "error", err)
	}
}
