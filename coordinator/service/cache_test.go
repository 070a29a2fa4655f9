package service_test

import (
	"testing"

	"cohort/coordinator/service"
)

func TestScaleCache_ShrinksOnlyOnASmallCoordinator(t *testing.T) {
	t.Parallel()
	for memoryMB, wantMB := range map[int64]int64{0: 128, 512: 32, 2048: 128, 1 << 20: 128} {
		core := service.Core{MemoryBytes: memoryMB << 20}
		if got := core.ScaleCache(128 << 20); got != wantMB<<20 {
			t.Errorf("with %d MiB: got %d bytes, want %d MiB", memoryMB, got, wantMB)
		}
	}
}
