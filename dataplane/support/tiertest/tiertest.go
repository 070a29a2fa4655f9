// Package tiertest tells tests how much they should repeat. A commit checks each behaviour once. A release repeats the
// checks with further logs, seeds, sizes and combinations of faults.
package tiertest

import (
	"fmt"
	"os"
	"testing"
)

// Variable names the environment variable in which the test runner passes the Tier.
const Variable = "COHORT_TIER"

// A Tier is a length of the test suites. The flag -short shortens any tier further.
type Tier string

// The tiers, from the shortest to the longest.
const (
	Commit  Tier = "commit"  // "make test-all", and the default
	Release Tier = "release" // "make test-release"
	Soak    Tier = "soak"    // "make soak"
)

// Parse returns the tier with the given name. An empty name means Commit.
func Parse(name string) (Tier, error) {
	switch tier := Tier(name); tier {
	case "":
		return Commit, nil
	case Commit, Release, Soak:
		return tier, nil
	}
	return "", fmt.Errorf("unknown tier %q; use %s, %s or %s", name, Commit, Release, Soak)
}

// Current returns the tier of this process. It panics if the tier is unknown, so that a typo does not omit tests.
func Current() Tier {
	tier, err := Parse(os.Getenv(Variable))
	if err != nil {
		panic(fmt.Errorf("%s: %w", Variable, err))
	}
	return tier
}

// Repeats reports whether the current tier is longer than Commit.
func Repeats() bool { return Current() != Commit }

// Pick returns a test's size or list of cases: the first argument for a commit, and the second in the longer tiers.
func Pick[T any](commit, longer T) T {
	if Repeats() {
		return longer
	}
	return commit
}

// SkipRepetition skips a test in the Commit tier. original names the test or case that checks the same behaviour there.
func SkipRepetition(t testing.TB, original string) {
	t.Helper()
	if !Repeats() {
		t.Skipf(`repeats %s; "make test-release" runs it`, original)
	}
}

// SkipSlow omits a slow test from "make test". CI still runs it. The longer tiers run it even with -short, so that it
// meets the race detector.
func SkipSlow(t testing.TB) {
	t.Helper()
	if testing.Short() && !Repeats() {
		t.Skipf(`%s is slow; "make test-all" runs it`, t.Name())
	}
}
