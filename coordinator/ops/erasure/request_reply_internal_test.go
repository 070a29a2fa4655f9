package erasure

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
)

func TestSelectRequested_CoversAllSaltsAndRestoredRecords(t *testing.T) {
	t.Parallel()
	record := func(salt, student string) *wire.ForgottenStudent {
		return new(NewRecord([]byte(salt), student, nil, nil, 0))
	}
	all := []*wire.ForgottenStudent{record("a", "ben"), record("a", "ada"), record("b", "ada"), record("b", "cy")}
	matches := []match{{StudentToForget: wire.StudentToForget{Student: "ada"}}}
	got := selectRequested(slices.Clone(all), matches, []wire.ForgottenStudent{*all[3]})
	if diff := cmp.Diff(all[1:], got); diff != "" {
		t.Errorf("records (-want +got):\n%s", diff)
	}
}
