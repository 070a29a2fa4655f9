package coordinator_test

import (
	"os"
	"testing"
)

// isSoak reports whether the simulations run at full length. "make soak" sets COHORT_SEEDS for the suite coordinator.
func isSoak() bool { return os.Getenv("COHORT_SEEDS") != "" }

// isLightRace reports whether the race detector runs for "make test-all". That tier runs a simulation without the race
// detector only, if it is slow and cheaper tests run the same goroutines. "make soak" runs it with the race detector too.
func isLightRace() bool { return os.Getenv("COHORT_LIGHT_RACE") != "" }

func skipInLightRace(t *testing.T) {
	t.Helper()
	if isLightRace() {
		t.Skip("slow with the race detector: the suite coordinator runs it without, and make soak with it")
	}
}
