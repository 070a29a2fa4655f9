// Package seedtest gives random tests a seed with which a failure can be replayed.
package seedtest

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"cohort/dataplane/support/tiertest"
)

const fixedSeed = 1

// Seed logs and returns the value of COHORT_SEED. By default, the seed is fixed for a commit, so that a rare input cannot
// fail an unrelated change, and new in the longer tiers. A test that needs several seeds counts up from this one.
func Seed(t testing.TB) uint64 {
	t.Helper()
	return seedOr(t, tiertest.Pick(fixedSeed, uint64(rand.Uint32())))
}

// Fixed is like Seed, but its default is the same in every tier. Use it for golden files, and for statistical thresholds
// that correct code misses with some seeds.
func Fixed(t testing.TB) uint64 {
	t.Helper()
	return seedOr(t, fixedSeed)
}

func seedOr(t testing.TB, seed uint64) uint64 {
	t.Helper()
	if text := os.Getenv("COHORT_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("COHORT_SEED must be a non-negative integer: %v", err)
		}
	}
	t.Logf("COHORT_SEED=%d", seed)
	return seed
}
