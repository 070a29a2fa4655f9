package fetch

import (
	"errors"
	"math"
	"time"

	"cohort/dataplane/lake"
)

const (
	// maxIdle is how long the cache keeps a shard that no task reads. Each run on new data has new shards.
	maxIdle = 24 * time.Hour
	// evictEvery is the minimum interval between two scans of the cache.
	evictEvery = time.Hour
)

// evictUnused removes the cached shards that have been idle for maxIdle. Only a fetch adds shards, so calling it after each
// fetch bounds the cache.
func (f *Fetcher) evictUnused() {
	cache := f.openCache()
	now := time.Now()
	sinceLast := now.Sub(time.UnixMilli(f.evictedAt.Load())).Abs() // the clock may have been set back
	if cache == nil || sinceLast < evictEvery {
		return
	}
	f.evictedAt.Store(now.UnixMilli())
	if err := removeUnusedSince(cache, now.Add(-maxIdle)); err != nil {
		f.log.Warn("unused shards could not be removed from the cache", "error", err)
	}
}

func removeUnusedSince(cache *lake.DirStore, since time.Time) error {
	hashes, err := cache.List("", math.MaxInt)
	for _, hash := range hashes {
		_, removeErr := cache.RemoveUnused(hash, since)
		err = errors.Join(err, removeErr)
	}
	return err
}
