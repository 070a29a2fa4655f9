package coordinator_test

import (
	"os"
	"testing"
)

// isLightRace reports whether the race detector runs for "make test-all". The longest simulations take minutes under it,
// so that tier runs them only in the suite coordinator. "make soak" also runs them with the race detector.
func isLightRace() bool { return os.Getenv("COHORT_LIGHT_RACE") != "" }

func skipInLightRace(t *testing.T) {
	t.Helper()
	if isLightRace() {
		t.Skip("takes minutes with the race detector: the suite coordinator runs it without, and make soak with it")
	}
}
