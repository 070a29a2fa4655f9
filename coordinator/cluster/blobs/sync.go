package blobs

import (
	"context"
	"encoding/hex"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"cohort/dataplane/lake"
	"cohort/dataplane/support/sleep"
)

// How often a coordinator looks for blobs that it does not have.
const (
	syncEvery = 20 * time.Second
	syncRetry = 2 * time.Second // after an error
)

// Run calls Sync every 20 seconds until ctx ends, and sooner after an error.
func (s *Store) Run(ctx context.Context) {
	for {
		wait := syncEvery
		if err := s.Sync(ctx); err != nil && ctx.Err() == nil {
			s.Logger.Debug("blobs may be missing on this coordinator", "error", err)
			wait = syncRetry
		}
		if !sleep.For(ctx, wait) {
			return
		}
	}
}

// Sync copies the blobs that are missing locally from the other coordinators. If it returns nil, this coordinator has
// every blob that was acknowledged before the call, unless the blob was removed, is a leftover or has only corrupt copies. This holds
// because Sync has compared the local store with a majority of the voters, and every acknowledged blob is on at least
// one of them.
func (s *Store) Sync(ctx context.Context) error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	t := s.newVotes()
	isWanted := s.newCopyFilter(ctx)
	for _, m := range t.others {
		err := errNoAddress
		if m.Copies != nil {
			err = s.copyMissing(ctx, m, isWanted)
		}
		t.count(response{m, true, err})
	}
	return t.checkMajority("the local blobs were compared with")
}

// copyMissing copies the locally missing blobs from m. It lists only the prefixes whose digests differ, so two equal
// stores exchange one small response regardless of how many blobs they have.
func (s *Store) copyMissing(ctx context.Context, m Member, isWanted copyFilter) error {
	call, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	theirs, err := m.Copies.Digests(call)
	if err != nil && call.Err() != nil {
		return err
	}
	if err != nil { // m may run a release without digests
		return s.copyListed(ctx, m, isWanted, allPrefixes())
	}
	own, err := s.Own.Digests()
	if err != nil {
		return err
	}
	differing := slices.DeleteFunc(allPrefixes(), func(p string) bool { return theirs[p] == "" || theirs[p] == own[p] })
	return s.copyListed(ctx, m, isWanted, differing)
}

// allPrefixes returns the two-digit prefixes of hashes in ascending order.
func allPrefixes() []string {
	all := make([]string, 256)
	for k := range all {
		all[k] = hex.EncodeToString([]byte{byte(k)})
	}
	return all
}

// copyListed lists m's blobs with the given prefixes and copies the missing blobs. The prefixes must be sorted.
func (s *Store) copyListed(ctx context.Context, m Member, isWanted copyFilter, prefixes []string) error {
	for after := ""; len(prefixes) > 0; {
		call, cancel := context.WithTimeout(ctx, stallTimeout)
		page, err := m.Copies.List(call, max(after, prefixes[0])) // a prefix sorts before all hashes that start with it
		cancel()
		if err != nil || len(page) == 0 {
			return err
		}
		for _, after = range page {
			for len(prefixes) > 0 && prefixes[0] < after && !strings.HasPrefix(after, prefixes[0]) {
				prefixes = prefixes[1:]
			}
			if len(prefixes) == 0 || !strings.HasPrefix(after, prefixes[0]) {
				continue
			}
			if err := s.copyOne(ctx, m, isWanted, after); err != nil {
				return err
			}
		}
	}
	return nil
}

// copyOne copies a blob from m, unless the blob exists locally, was recently removed here, or is erased or unwanted. If m's copy is
// corrupt, copyOne skips it with a warning. Returning an error would keep a new coordinator from ever catching up and
// joining.
func (s *Store) copyOne(ctx context.Context, m Member, isWanted copyFilter, hash string) error {
	_, err := s.Own.Usage(hash) // Has would update the blob's time of last use
	if err == nil || s.wasRemoved(hash) || s.IsErased(hash) {
		return nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if wanted, err := isWanted(hash); !wanted {
		return err
	}
	err = s.copyFrom(ctx, m.Copies, hash)
	switch {
	case errors.Is(err, errErased): // erased during the copy
	case errors.Is(err, lake.ErrCorrupt):
		s.Logger.Warn("a blob is corrupt", "hash", hash, "coordinator", m.ID, "error", err)
	case errors.Is(err, lake.ErrNotFound): // the other coordinator has removed it meanwhile
	case err != nil:
		return err
	case s.wasRemoved(hash): // removed during the copy
		return s.Own.Remove(hash)
	default:
		s.copied.Add(1)
	}
	return nil
}

// Copied returns the number of blobs that Sync has copied since the store was created.
func (s *Store) Copied() int64 { return s.copied.Load() }

// removalMemory is how long Sync skips a blob that was removed locally. The other coordinators may need some time to
// remove their copies.
const removalMemory = time.Hour

// Remove deletes an unneeded blob from the local store only. Each coordinator must remove its own copy.
func (s *Store) Remove(hash string) error {
	s.noteRemoval(hash)
	return s.Own.Remove(hash)
}

// RemoveUnused is like Remove, but keeps a blob that was used after the given time. It reports whether it removed the
// blob.
func (s *Store) RemoveUnused(hash string, before time.Time) (removed bool, err error) {
	if removed, err = s.Own.RemoveUnused(hash, before); removed {
		s.noteRemoval(hash)
	}
	return removed, err
}

func (s *Store) noteRemoval(hash string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if now.Sub(s.swept) > removalMemory/4 { // sweep only occasionally, because there may be thousands of entries
		s.swept = now
		maps.DeleteFunc(s.removedAt, func(_ string, at time.Time) bool { return now.Sub(at) > removalMemory })
	}
	s.removedAt[hash] = now
}

// wasRemoved reports whether a blob was removed here within removalMemory.
func (s *Store) wasRemoved(hash string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok := s.removedAt[hash]
	return ok && time.Since(at) <= removalMemory
}
