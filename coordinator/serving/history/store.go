// Package history looks up a student's answers in the current dataset of a model. With them, the model can
// predict for a known student before the student's first live attempt arrives.
//
// The result depends only on the version, the data and the attempt log, so it is identical on every
// coordinator.
package history

import (
	"context"
	"log/slog"
	"sync/atomic"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/serving/cachesize"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
	"cohort/dataplane/support/lru"
)

// Config holds the settings and dependencies of a Store.
type Config struct {
	MaskKey []byte // key with which extractions mask student IDs
	// Version returns a version of a model, if there is one.
	Version func(model string, version int) (*wire.ModelVersion, bool)
	// Fed returns the datasets of a model's feed that fit a version, newest first. It may be nil.
	Fed func(v *wire.ModelVersion) []wire.FedDataset
	// Extraction returns the current hash of a version's extraction, given the hash that the version's manifest
	// records. The two differ if an erasure has rewritten the extraction. Extraction may be nil if there are no
	// erasures.
	Extraction func(v *wire.ModelVersion, recorded string) string
	Blobs      lake.Blobs
	Memory     cachesize.Memory
	Logger     *slog.Logger

	// Dir is the directory for the indexes of the datasets. If it is empty, every lookup scans a part of the data, and the
	// fields below are not used.
	Dir string
	// Deployed returns the versions whose datasets are indexed.
	Deployed func() []*wire.ModelVersion
	// IsWithdrawn reports whether a blob is erased or written off, so that no copy of it may be kept.
	IsWithdrawn func(hash string) bool
}

// maxDatasets is the capacity of the cache of datasets. It is more than the deployed versions read, because the indexer visits
// all of them.
const maxDatasets = 1024

// Store looks up students in datasets, and caches the most recently used students. It is safe for concurrent use.
type Store struct {
	Config
	fingerprint string // fingerprint of the mask key
	datasets    *lru.Cache[datasetKey, *dataset]
	students    *lru.Cache[studentKey, *Past]
	joins       *lru.Cache[joinKey, cachedJoin]
	queue       queue
	indexes     indexSet
	misses      atomic.Uint64 // the count that Misses returns
}

// studentKey identifies a student in a dataset. It uses the unmasked ID, so that a cache hit does not need to compute
// the mask.
type studentKey struct {
	readingKey
	student string
}

// New returns an empty Store.
func New(c Config) *Store {
	return &Store{
		Config:      c,
		fingerprint: mask.New(c.MaskKey).Fingerprint(),
		datasets:    lru.New(maxDatasets, func(datasetKey, *dataset) int64 { return 1 }),
		students:    lru.New(c.Memory.Exports(), func(_ studentKey, p *Past) int64 { return p.bytes }),
		joins:       lru.New(c.Memory.Joins(), func(_ joinKey, j cachedJoin) int64 { return j.bytes }),
		queue:       newQueue(),
		indexes:     indexSet{semaphore: make(chan struct{}, 1), byPart: map[string]*partIndex{}},
	}
}

// Join returns a student's history with the answers in the dataset that a model version reads. It has only attempts if the
// student is not in the data, if the data is missing, or if the data is masked with another key.
//
// The result does not depend on entries after log.Seq, because an erasure must reproduce earlier predictions exactly.
func (s *Store) Join(ctx context.Context, model string, version int, log *attempts.Recorded) (*Joined, error) {
	v, ok := s.Version(model, version)
	if !ok {
		return &Joined{}, nil
	}
	d, hasSkipped, err := s.datasetOf(ctx, v)
	if err != nil {
		return nil, err
	}
	if hasSkipped {
		s.misses.Add(1)
	}
	if d.parts == nil {
		return &Joined{}, nil
	}

	joined, err := s.joinWith(ctx, d, log)
	if isDeleted(err) {
		s.datasets.Put(d.key, s.missingDataset(v, err))
		return s.Join(ctx, model, version, log) // with the next choice
	}
	return joined, err
}

// pastOf returns a student's answers in a dataset, from the cache if possible.
func (s *Store) pastOf(ctx context.Context, d *dataset, student studentKey) (*Past, error) {
	if p := s.students.Get(student); p != nil {
		return p, nil
	}
	return s.read(ctx, d, student)
}

// Misses returns how often Join has skipped a dataset because it was gone. A nil Store has no misses.
func (s *Store) Misses() uint64 {
	if s == nil {
		return 0
	}
	return s.misses.Load()
}

// Fingerprint returns the fingerprint of the mask key. It is empty for a nil Store.
func (s *Store) Fingerprint() string {
	if s == nil {
		return ""
	}
	return s.fingerprint
}
