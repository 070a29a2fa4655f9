package tiertest_test

import (
	"testing"

	"cohort/dataplane/support/tiertest"
)

// recorder notes whether a test was skipped.
type recorder struct {
	testing.TB
	skipped bool
}

func (r *recorder) Skipf(string, ...any) { r.skipped = true }

func TestRepetitions_RunOnlyInTheLongerTiers(t *testing.T) {
	for tier, repeats := range map[string]bool{"": false, "commit": false, "release": true, "soak": true} {
		t.Setenv(tiertest.Variable, tier)
		if got := tiertest.Pick(false, true); got != repeats {
			t.Errorf("tier %q: picked %t, want %t", tier, got, repeats)
		}
		r := &recorder{TB: t}
		tiertest.SkipRepetition(r, "another test")
		if r.skipped == repeats {
			t.Errorf("tier %q: got skipped %t, want %t", tier, r.skipped, !repeats)
		}
	}
}

func TestSkipSlow_SkipsOnlyInAShortRunForACommit(t *testing.T) {
	for tier, want := range map[string]bool{"commit": testing.Short(), "release": false} {
		t.Setenv(tiertest.Variable, tier)
		r := &recorder{TB: t}
		tiertest.SkipSlow(r)
		if r.skipped != want {
			t.Errorf("tier %q: got skipped %t, want %t", tier, r.skipped, want)
		}
	}
}

func TestCurrent_PanicsForUnknownTier(t *testing.T) {
	t.Setenv(tiertest.Variable, "nightly")
	defer func() {
		if recover() == nil {
			t.Error("got no panic")
		}
	}()
	tiertest.Current()
}
