// Package seedtest gives random tests a seed with which a failure can be replayed.
package seedtest

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Seed returns the value of COHORT_SEED, or a new random seed if that variable is not set. It logs the seed.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := rand.Uint64()
	if text := os.Getenv("COHORT_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("COHORT_SEED must be a non-negative integer: %v", err)
		}
	}
	t.Logf("COHORT_SEED=%d", seed)
	return seed
}
