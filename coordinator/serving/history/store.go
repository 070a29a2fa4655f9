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
	MaskKey []byte // the coordinator's configured key, if any; the Store also knows the public key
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
	keys         [][]byte // the known mask keys
	fingerprints []string // of keys, in the same order
	datasets     *lru.Cache[datasetKey, *dataset]
	students     *lru.Cache[studentKey, *Past]
	joins        *lru.Cache[joinKey, cachedJoin]
	queue        queue
	indexes      indexSet
	misses       atomic.Uint64 // the count that Misses returns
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
		Config:       c,
		keys:         mask.KnownKeys(c.MaskKey),
		fingerprints: mask.KnownFingerprints(c.MaskKey),
		datasets:     lru.New(maxDatasets, func(datasetKey, *dataset) int64 { return 1 }),
		students:     lru.New(c.Memory.Exports(), func(_ studentKey, p *Past) int64 { return p.bytes }),
		joins:        lru.New(c.Memory.Joins(), func(_ joinKey, j cachedJoin) int64 { return j.bytes }),
		queue:        newQueue(),
		indexes:      indexSet{semaphore: make(chan struct{}, 1), byPart: map[string]*partIndex{}},
	}
}

// Join returns a student's history with the answers in the dataset that a model version reads. It has only attempts if the
// student is not in the data, if the data is missing, or if the data is masked with an unknown key.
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

// Fingerprints returns the fingerprints of the known mask keys. A nil Store knows no key. The result must not be modified.
func (s *Store) Fingerprints() []string {
	if s == nil {
		return nil
	}
	return s.fingerprints
}

// FingerprintOf returns the fingerprint of the mask key with which a model version reads its histories. If the version reads
// no dataset, the result is the fingerprint of Config.MaskKey, even if that key is empty.
func (s *Store) FingerprintOf(ctx context.Context, model string, version int) (string, error) {
	if v, ok := s.Version(model, version); ok {
		d, _, err := s.datasetOf(ctx, v)
		if err != nil {
			return "", err
		}
		if d.parts != nil {
			return d.parts.Mask, nil
		}
	}
	return mask.New(s.MaskKey).Fingerprint(), nil
}
