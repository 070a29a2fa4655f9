package node

import "testing"

func TestGCPercent_BoundsTheExtraMemory(t *testing.T) {
	t.Parallel()
	for live, want := range map[uint64]int{0: 800, 4 << 20: 800, 32 << 20: 400, 128 << 20: 100, 8 << 30: 100} {
		if got := gcPercent(live, live); got != want {
			t.Errorf("gcPercent(%d) = %d, want %d", live, got, want)
		}
	}
}

func TestGCPercent_CollectsMoreOftenIfLittleIsScanned(t *testing.T) {
	t.Parallel()
	for scanned, want := range map[uint64]int{1 << 20: 20, 2 << 30: 50} {
		if got := gcPercent(4<<30, scanned); got != want {
			t.Errorf("gcPercent(4 GiB, %d) = %d, want %d", scanned, got, want)
		}
	}
}
