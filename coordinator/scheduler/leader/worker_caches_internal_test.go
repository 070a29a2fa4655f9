package leader

import (
	"testing"
	"time"

	"cohort/coordinator/wire"
)

func TestCacheErased_FollowsRenewals(t *testing.T) {
	t.Parallel()
	l := newLeases(nil, nil, time.Second)
	l.SetErased(7)
	l.recordCache("clean", wire.RenewRequest{Erased: new(uint64(7))})
	l.recordCache("of another cluster", wire.RenewRequest{Erased: new(uint64(8))})
	l.recordCache("without a report", wire.RenewRequest{})
	for id, want := range map[string]uint64{"clean": 7, "of another cluster": 0, "not renewed yet": 0, "without a report": 0} {
		if got := l.CacheErased(id); got != want {
			t.Errorf("CacheErased(%q) = %d, want %d", id, got, want)
		}
	}
}
