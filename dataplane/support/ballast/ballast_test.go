package ballast_test

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"

	"cohort/dataplane/support/ballast"
)

func TestGet_SharesOneBallastUntilNoCallerHoldsIt(t *testing.T) {
	const size = 32 << 20
	expectBallasts := func(when string, want float64) {
		t.Helper()
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		if got := math.Round(float64(stats.HeapAlloc) / size); got != want {
			t.Errorf("%s: got %v ballasts in the heap, want %v", when, got, want)
		}
	}
	for range 2 {
		first := ballast.Get(size)
		second := ballast.Get(size)
		expectBallasts("with two callers", 1)
		runtime.KeepAlive(first)
		expectBallasts("with one caller", 1)
		runtime.KeepAlive(second)
		expectBallasts("without callers", 0)
	}
}

func TestGet_TakesASmallPartOfTheMemoryLimit(t *testing.T) {
	previous := debug.SetMemoryLimit(256 << 20)
	defer debug.SetMemoryLimit(previous)
	small := ballast.Get(8 << 20)
	if ballast.Get(128<<20) != small {
		t.Error("got a larger ballast, want the ballast of 8 MiB")
	}
}
