package history

import (
	"context"
	"errors"
	"maps"
	"os"
	"sync"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/sleep"
)

const (
	indexEvery = time.Second // how often the deployed versions are checked for data without an index
	retryIndex = time.Minute // how long to wait after a failure
)

// datasetPart is one part of a dataset.
type datasetPart struct {
	dataset *lake.Manifest
	number  int
}

// indexSet holds one index per dataset part, keyed by the part's hash. A dataset that an erasure has rewritten keeps
// its unchanged parts, so only the index that contained the student is rebuilt.
type indexSet struct {
	// semaphore is held while the needed parts are listed and their indexes are built or dropped. It
	// ensures that no index of erased data appears after DropUnusedIndexes has returned.
	semaphore chan struct{}

	mu     sync.Mutex // guards byPart
	byPart map[string]*partIndex
}

func (s *indexSet) get(part string) *partIndex {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byPart[part]
}

func (s *indexSet) put(part string, x *partIndex) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.byPart[part] = x
}

func (s *indexSet) len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.byPart)
}

// drop closes and removes the indexes for which selects returns true.
func (s *indexSet) drop(selects func(part string, x *partIndex) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for part, x := range s.byPart {
		if selects(part, x) {
			_ = x.file.Close() // the content is not needed
			delete(s.byPart, part)
		}
	}
}

// keepOnly drops all indexes except those of the given parts.
func (s *indexSet) keepOnly(parts map[string]datasetPart) {
	s.drop(func(part string, _ *partIndex) bool {
		isNeeded := parts[part].dataset != nil
		return !isNeeded
	})
}

// withSemaphore calls f while holding the semaphore. It returns an error if ctx ends before the semaphore is acquired.
func (s *indexSet) withSemaphore(ctx context.Context, f func()) error {
	select {
	case s.semaphore <- struct{}{}:
		defer func() { <-s.semaphore }()
		f()
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// MaintainIndexes keeps an index of the dataset of each deployed version until ctx ends, and then drops all
// indexes. Until a part of the data has its index, Find scans that part.
func (s *Store) MaintainIndexes(ctx context.Context) {
	if s.Dir == "" {
		return
	}
	defer s.indexes.keepOnly(nil)
	failed := failures{}
	for ctx.Err() == nil {
		tried := s.indexNextPart(ctx, failed)
		if !tried {
			sleep.For(ctx, indexEvery)
		}
	}
}

// failures records when a part or a manifest last failed to be processed, by hash.
type failures map[string]time.Time

// indexNextPart drops the unused indexes and tries to build one missing index. It reports whether it tried to build
// one.
func (s *Store) indexNextPart(ctx context.Context, failed failures) (tried bool) {
	maps.DeleteFunc(failed, func(_ string, failedAt time.Time) bool { return time.Since(failedAt) > retryIndex })
	_ = s.indexes.withSemaphore(ctx, func() { // this fails only if ctx has ended, which the caller checks
		parts := s.deployedParts(ctx, failed)
		s.indexes.keepOnly(parts)
		for hash, part := range parts {
			if s.indexes.get(hash) == nil && failed[hash].IsZero() {
				s.indexPart(ctx, hash, part, failed)
				tried = true
				return
			}
		}
	})
	return tried
}

// indexPart builds the index of the part with the given hash, or records the failure in failed.
func (s *Store) indexPart(ctx context.Context, hash string, part datasetPart, failed failures) {
	x, err := buildIndex(ctx, s.Blobs, s.Dir, part)
	if err != nil {
		failed[hash] = time.Now()
		if ctx.Err() == nil && !isDeleted(err) { // missing data is not logged here, because Find logs it
			s.Logger.Warn("could not index a model's training data: the first request of a student is slower until a retry succeeds",
				"part", hash, "error", err)
		}
		return
	}
	s.indexes.put(hash, x)
}

// DropUnusedIndexes drops the indexes of data that no deployed version uses, which includes all data that an erasure has replaced.
func (s *Store) DropUnusedIndexes(ctx context.Context) error {
	return s.indexes.withSemaphore(ctx, func() {
		if s.indexes.len() > 0 {
			s.indexes.keepOnly(s.deployedParts(ctx, failures{}))
		}
	})
}

// deployedParts returns the parts of the deployed versions' datasets, by hash. It omits empty and withdrawn parts.
//
// It skips a dataset that cannot be opened, and leaves reporting the error to Find. It records the failure in failed,
// and does not try to open the datasets that are listed there.
func (s *Store) deployedParts(ctx context.Context, failed failures) map[string]datasetPart {
	parts := map[string]datasetPart{}
	for _, v := range s.Deployed() {
		if !failed[v.Manifest].IsZero() {
			continue
		}
		d, _, err := s.datasetOf(ctx, v)
		if err != nil {
			failed[v.Manifest] = time.Now()
			continue
		}
		if d.parts == nil {
			continue
		}
		for k, p := range d.parts.Parts {
			if p.Hash != "" && !s.IsWithdrawn(p.Hash) {
				parts[p.Hash] = datasetPart{dataset: d.parts, number: k}
			}
		}
	}
	return parts
}

// findInIndex returns the events of a student in a part. ok is false if the part has no usable index. It drops an
// unreadable index, so that MaintainIndexes rebuilds it.
func (s *Store) findInIndex(d *dataset, part int, masked string) (events []dataplane.Event, ok bool) {
	if part >= len(d.parts.Parts) {
		return nil, false
	}
	x := s.indexes.get(d.parts.Parts[part].Hash)
	if x == nil {
		return nil, false
	}
	events, err := x.find(masked)
	if err != nil && !errors.Is(err, os.ErrClosed) { // a closed index has been dropped already
		s.Logger.Warn("the index of a model's training data is unreadable and will be rebuilt", "dataset", d.id, "error", err)
		s.indexes.drop(func(_ string, other *partIndex) bool { return other == x })
	}
	return events, err == nil
}
