package seedtest_test

import (
	"fmt"
	"strings"
	"testing"

	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/tiertest"
)

// recorder keeps the last log line and the last failure.
type recorder struct {
	testing.TB
	log, failure string
}

func (r *recorder) Logf(format string, args ...any)   { r.log = fmt.Sprintf(format, args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func TestSeed_IsFixedForACommit(t *testing.T) {
	t.Setenv("COHORT_SEED", "")
	t.Setenv(tiertest.Variable, "")
	if got := seedtest.Seed(t); got != 1 {
		t.Errorf("got seed %d, want 1", got)
	}
}

func TestFixed_IsFixedForARelease(t *testing.T) {
	t.Setenv("COHORT_SEED", "")
	t.Setenv(tiertest.Variable, "release")
	if got := seedtest.Fixed(t); got != 1 {
		t.Errorf("got seed %d, want 1", got)
	}
}

func TestSeed_IsNewForAReleaseUnlessTheLoggedSettingIsApplied(t *testing.T) {
	t.Setenv(tiertest.Variable, "release")
	t.Setenv("COHORT_SEED", "")
	r := &recorder{TB: t}
	first := seedtest.Seed(r)
	if second := seedtest.Seed(t); second == first {
		t.Errorf("got seed %d twice, want different seeds", first)
	}
	name, value, _ := strings.Cut(r.log, "=")
	t.Setenv(name, value)
	if replayed := seedtest.Seed(t); replayed != first {
		t.Errorf("with %s, got seed %d, want %d", r.log, replayed, first)
	}
}

func TestSeed_RejectsInvalidValue(t *testing.T) {
	t.Setenv("COHORT_SEED", "seven")
	r := &recorder{TB: t}
	seedtest.Seed(r)
	if !strings.Contains(r.failure, "COHORT_SEED") {
		t.Errorf("got failure %q, want one that names COHORT_SEED", r.failure)
	}
}
