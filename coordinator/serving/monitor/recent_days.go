package monitor

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// recentDays is the number of days that RecentDays covers.
const recentDays = 7

// dayCache holds the daily figures of the counts that RecentDays last read. The alert rules need them every second.
type dayCache struct {
	mu     sync.Mutex // guards byBlob
	byBlob map[string][]wire.LiveDay
}

// RecentDays returns the last week's daily figures of each model that has traffic, as in its live report. It omits counts that
// it cannot read.
func (s *Service) RecentDays(ctx context.Context, v *state.View) map[string][]wire.LiveDay {
	s.days.mu.Lock()
	defer s.days.mu.Unlock()
	from := s.Now().UTC().AddDate(0, 0, -recentDays).Format(time.DateOnly)
	byBlob := map[string][]wire.LiveDay{}
	byModel := map[string][]wire.LiveDay{}
	for _, stored := range v.AllItemSums() {
		if d, ok := v.Deployment(nil, stored.Model); !ok || len(d.Routes) == 0 {
			continue
		}
		days, isCached := s.days.byBlob[stored.Counts]
		if !isCached {
			counts, err := readCounts(ctx, s.Blobs, stored.Counts)
			if err != nil {
				continue
			}
			days = counts.measureDays(from)
		}
		byBlob[stored.Counts] = days
		for _, day := range days {
			day.Version = stored.Version
			if day.Day >= from {
				byModel[stored.Model] = append(byModel[stored.Model], day)
			}
		}
	}
	s.days.byBlob = byBlob
	return byModel
}

// measureDays returns the figures of each day from the given day on, oldest first.
func (c *liveCounts) measureDays(from string) (days []wire.LiveDay) {
	for _, day := range slices.Sorted(maps.Keys(c.Days)) {
		if day >= from {
			days = append(days, wire.LiveDay{Day: day, LiveMeasures: liveSums{}.add(c.Days[day]).Measure()})
		}
	}
	return days
}
