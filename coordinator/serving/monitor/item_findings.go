package monitor

import (
	"context"
	"fmt"
	"time"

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
	sufficesUntil time.Time // see countsForAlert
}

func newReportCache() reportCache {
	return reportCache{
		trained:  lru.New(cachedItems, func(_ string, c *itemreport.Counts) int64 { return int64(1 + len(c.Items)) }),
		analyzed: lru.New(cachedItems, func(_ string, a *analysis) int64 { return int64(1 + len(a.findings)) }),
	}
}

// findingsOf returns the item report of a version with the given live counts, or nil if it has none. The caller must not change it.
func (s *Service) findingsOf(ctx context.Context, v *state.View, m wire.ServedModel, liveHash string) ([]*itemreport.Finding, error) {
	trainedHash, err := itemCountsOf(v, m.Name, m.Version)
	hasReport := trainedHash != "" || isStarter(v, m.Name, m.Version)
	if err != nil || !hasReport {
		return nil, err
	}
	key := analysisKey(m)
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
	began := time.Now()
	findings := itemreport.Analyze(trained.Counts, live.Items)
	pause := min(analysisPauseFactor*time.Since(began), maxAnalysisPause)
	s.reports.analyzed.Put(key, &analysis{trained: trainedHash, live: liveHash, findings: findings, sufficesUntil: time.Now().Add(pause)})
	return findings, nil
}

func analysisKey(m wire.ServedModel) string { return fmt.Sprint(m.Name, "@", m.Version) }

// After an analysis, the alert ignores newer live counts for analysisPauseFactor times its duration.
const (
	analysisPauseFactor = 50
	maxAnalysisPause    = 5 * time.Minute
)

// countsForAlert is like liveCountsOf, but prefers the counts of a recent analysis. Analysing a year of answers on many items
// takes seconds, and a busy cluster updates the counts about as often.
func (s *Service) countsForAlert(v *state.View, m wire.ServedModel) string {
	if recent := s.reports.analyzed.Get(analysisKey(m)); recent != nil && time.Now().Before(recent.sufficesUntil) {
		return recent.live
	}
	return liveCountsOf(v, m)
}

// liveCountsOf returns the hash of a version's live counts, or "" if it has none.
func liveCountsOf(v *state.View, m wire.ServedModel) string {
	if stored, ok := v.ItemSums(m.Name, m.Version); ok {
		return stored.Counts
	}
	return ""
}
