//go:build soak

package systemtest

import (
	"cmp"
	"fmt"
	"os"
	"testing"
	"time"

	"cohort/dataplane/support/seedtest"
)

// The test plays consecutive seeds, from a random seed or COHORT_SEED, until COHORT_DURATION has passed.
func TestSequences_KeepInvariantsWithNewSeeds(t *testing.T) {
	duration, err := time.ParseDuration(cmp.Or(os.Getenv("COHORT_DURATION"), "15m"))
	if err != nil {
		t.Fatalf("COHORT_DURATION: %v", err)
	}
	end := time.Now().Add(duration)
	for n := seedtest.Seed(t); time.Now().Before(end); n++ {
		t.Run(fmt.Sprintf("COHORT_SEED=%d", n), func(t *testing.T) {
			testSequence(t, generateSequence(n, sequenceLength))
			testSequence(t, generateLakeSequence(n, lakeSequenceLength))
		})
	}
}
