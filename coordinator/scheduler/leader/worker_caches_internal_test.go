package leader

import (
	"testing"
	"time"

	"cohort/coordinator/wire"
)

func TestCacheErased_FollowsRenewals(t *testing.T) {
	t.Parallel()
	type report struct {
		through   uint64
		canReport bool
	}
	l := newLeases(nil, nil, time.Second)
	l.SetErased(7)
	l.recordCache("clean", wire.RenewRequest{Erased: new(uint64(7))})
	l.recordCache("of another cluster", wire.RenewRequest{Erased: new(uint64(8))})
	l.recordCache("older release", wire.RenewRequest{})
	for id, want := range map[string]report{
		"clean":              {through: 7, canReport: true},
		"of another cluster": {canReport: true},
		"not renewed yet":    {canReport: true},
		"older release":      {},
	} {
		var got report
		got.through, got.canReport = l.CacheErased(id)
		if got != want {
			t.Errorf("CacheErased(%q) = %+v, want %+v", id, got, want)
		}
	}
}
