package rollout_test

import (
	"testing"
	"time"

	"cohort/coordinator/scheduler/schedulertest"
)

func TestRollout_StopsThePreviousVersionAtItsCutoff(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	h.ServeNow(1)
	h.Version(2)
	h.ServeNow(2)
	h.EraseWithin(1, "ada", 20*time.Minute)
	for _, want := range []int{2, 1} {
		h.Now += (9 * time.Minute).Milliseconds()
		h.Roll()
		if got := len(h.Deployment().Jobs); got != want {
			t.Errorf("versions with replicas = %d, want %d", got, want)
		}
	}
}
