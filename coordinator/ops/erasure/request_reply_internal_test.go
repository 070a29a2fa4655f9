package erasure

import (
	"fmt"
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

// Every hash allocates, so allocations measure the work without a clock.
func TestRequest_HashesEachStudentAFixedNumberOfTimes(t *testing.T) {
	countAllocations := func(students int) float64 {
		l := newLeader(t, wire.FeatureLevel)
		matches := make([]match, students)
		for k := range matches {
			matches[k].Student = fmt.Sprint("pupil-", k)
			matches[k].accountName = fmt.Sprint("account-", k)
		}
		l.apply(wire.CmdForgetStudents, l.commandOf(l.State.Read(), matches, nil))
		v := l.State.Read()
		return testing.AllocsPerRun(1, func() {
			selectRequested(v.ForgottenStudents(nil), matches, nil)
			for _, m := range matches {
				v.ForgottenAccounts(m.accountName)
			}
		})
	}
	if got := countAllocations(300) / countAllocations(30); got > 15 {
		t.Errorf("ten times the students cost %.0f times the allocations, want at most 15", got)
	}
}
