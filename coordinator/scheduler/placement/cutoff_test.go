package placement_test

import (
	"testing"
	"time"
)

func TestRollout_StopsThePreviousVersionAtItsCutoff(t *testing.T) {
	h := newTraffic(t, 1)
	h.serveNow(1)
	h.version(2)
	h.serveNow(2)
	h.eraseWithin(1, "ada", 20*time.Minute)
	for _, want := range []int{2, 1} {
		h.now += (9 * time.Minute).Milliseconds()
		h.roll()
		if got := len(h.deployment().Jobs); got != want {
			t.Errorf("versions with replicas = %d, want %d", got, want)
		}
	}
}
