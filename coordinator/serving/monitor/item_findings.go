package monitor

import (
	"context"
	"fmt"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/student/itemreport"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/lru"
)

// cachedItems is the capacity of each of reportCache's two LRU caches, in items.
const cachedItems = 200_000

// reportCache caches the most recently used item reports.
type reportCache struct {
	trained  *lru.Cache[string, *itemreport.Counts] // by hash
	analyzed *lru.Cache[string, *analysis]          // by NAME@VERSION
}

// analysis holds a version's findings, and the hashes of the two blobs that they were computed from.
type analysis struct {
	trained, live string
	findings      []*itemreport.Finding
}

func newReportCache() reportCache {
	return reportCache{
		trained:  lru.New(cachedItems, func(_ string, c *itemreport.Counts) int64 { return int64(1 + len(c.Items)) }),
		analyzed: lru.New(cachedItems, func(_ string, a *analysis) int64 { return int64(1 + len(a.findings)) }),
	}
}

// findingsOf returns the item report of a version, or nil if it has none. The caller must not change it.
func (s *Service) findingsOf(ctx context.Context, v *state.View, m wire.ServedModel) ([]*itemreport.Finding, error) {
	trainedHash, err := itemCountsOf(v, m.Name, m.Version)
	hasReport := trainedHash != "" || isStarter(v, m.Name, m.Version)
	if err != nil || !hasReport {
		return nil, err
	}
	liveHash := liveCountsOf(v, m)
	key := fmt.Sprint(m.Name, "@", m.Version)
	cached := s.reports.analyzed.Get(key)
	if cached != nil && cached.trained == trainedHash && cached.live == liveHash {
		return cached.findings, nil
	}

	trained, err := s.trainedItems(ctx, v, m.Name, m.Version)
	if err != nil {
		return nil, err
	}
	live, err := readCounts(ctx, s.Blobs, liveHash)
	if err != nil {
		return nil, err
	}
	findings := itemreport.Analyze(trained.Counts, live.Items)
	s.reports.analyzed.Put(key, &analysis{trained: trainedHash, live: liveHash, findings: findings})
	return findings, nil
}

// liveCountsOf returns the hash of a version's live counts, or "" if it has none.
func liveCountsOf(v *state.View, m wire.ServedModel) string {
	if stored, ok := v.ItemSums(m.Name, m.Version); ok {
		return stored.Counts
	}
	return ""
}
