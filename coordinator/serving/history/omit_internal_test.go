package history

import (
	"slices"
	"testing"

	"cohort/coordinator/serving/attempts"
)

func TestWithout_RecordsEveryOmittedAttempt(t *testing.T) {
	t.Parallel()
	answers := make([]attempts.Answer, 6)
	byKey := map[string][]uint64{}
	for _, omitted := range [][]uint64{nil, {1}, {4}, {1, 4}, {1, 2, 4}, {1, 3, 4}} {
		joined := new(Joined).Without(omitted)
		if other, isTaken := byKey[joined.Key]; isTaken {
			t.Errorf("omitting %v and %v gives the same key %q", other, omitted, joined.Key)
		}
		byKey[joined.Key] = omitted
		for place := range uint64(len(answers)) {
			if got, want := joined.IsOmitted(place), slices.Contains(omitted, place); got != want {
				t.Errorf("without %v: got IsOmitted(%d) = %t, want %t", omitted, place, got, want)
			}
		}
	}
}
