package extract

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/settings"
	"cohort/dataplane/source/postgres"
)

func TestContinuedBase_IsEmptyInFullMode(t *testing.T) {
	t.Setenv("COHORT_TEST_URL", "postgres://u@127.0.0.1/d")
	for mode, want := range map[string]string{"": "base", settings.PostgresFull: ""} {
		src, err := postgres.Open(t.Context(), jobfile.PostgresSpec{URL: "env:COHORT_TEST_URL", Table: "t", Mode: mode})
		if err != nil {
			t.Fatal(err)
		}
		if got := continuedBase(src, "base"); got != want {
			t.Errorf("mode %q continues %q, want %q", mode, got, want)
		}
	}
}
