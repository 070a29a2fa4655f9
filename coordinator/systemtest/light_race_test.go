package systemtest

import (
	"os"
	"testing"
)

// isSoak reports whether the simulations run at full length. "make soak" sets COHORT_SEEDS for the "coordinator" test
// suite.
func isSoak() bool { return os.Getenv("COHORT_SEEDS") != "" }

// isLightRace reports whether the tests are running in the suite "race", outside "make soak". That suite skips a slow
// simulation if cheaper tests exercise the same goroutines.
func isLightRace() bool { return os.Getenv("COHORT_LIGHT_RACE") != "" }

func skipInLightRace(t *testing.T) {
	t.Helper()
	if isLightRace() {
		t.Skip("slow with the race detector: the suite coordinator runs it without, and make soak with it")
	}
}
