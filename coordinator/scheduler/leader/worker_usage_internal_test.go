package leader

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestLeases_KeepOnlyTheLastRenewalsGPUUse(t *testing.T) {
	t.Parallel()
	l := newLeases(nil, nil, time.Second)
	busy := []wire.GPUUse{{UtilizationPercent: new(int64(87))}}
	for _, want := range [][]wire.GPUUse{busy, nil} {
		l.recordUsage("w", wire.RenewRequest{GPUUse: want})
		if diff := cmp.Diff(want, l.GPUUse("w")); diff != "" {
			t.Errorf("readings (-want +got):\n%s", diff)
		}
	}
}
