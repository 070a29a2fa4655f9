package node

import (
	"runtime/debug"
	"testing"
)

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

func TestCollectorLimit_FollowsTheSmallerLimit(t *testing.T) {
	t.Parallel()
	for limits, wantMB := range map[[2]int64]int64{{0, 0}: 0, {0, 500}: 450, {500, 0}: 450, {500, 900}: 450, {900, 500}: 450} {
		if got := collectorLimit(limits[0], limits[1]); got != wantMB<<20 {
			t.Errorf("limits of %v MiB: got %d bytes, want %d MiB", limits, got, wantMB)
		}
	}
}

func TestLimitCollector_RespectsGOMEMLIMIT(t *testing.T) {
	for variable, want := range map[string]int64{"": 450 << 20, "off": debug.SetMemoryLimit(-1)} {
		t.Setenv("GOMEMLIMIT", variable)
		restore := LimitCollector(500)
		got := debug.SetMemoryLimit(-1)
		restore()
		if got != want {
			t.Errorf("GOMEMLIMIT=%q: got a limit of %d bytes, want %d", variable, got, want)
		}
	}
}

func TestUsableMemory_IncludesGOMEMLIMITButNotTheNodesOwnCollectorLimit(t *testing.T) {
	previous := debug.SetMemoryLimit(450 << 20)
	defer debug.SetMemoryLimit(previous)
	for variable, want := range map[string]int64{"": 500 << 20, "450MiB": 450 << 20} {
		t.Setenv("GOMEMLIMIT", variable)
		if got := usableMemory(500); got != want {
			t.Errorf("GOMEMLIMIT=%q: got %d bytes, want %d", variable, got, want)
		}
	}
}

func TestAllowedGarbage_FollowsTheMemoryLimit(t *testing.T) {
	t.Parallel()
	for limit, want := range map[uint64]uint64{500: 200, 2000: 500, 8000: 600} {
		if got := allowedGarbage(200, limit); got != want {
			t.Errorf("with a limit of %d: got %d, want %d", limit, got, want)
		}
	}
}
