package retrain_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

func TestBlockingVersions_AgreesWithLearnedModels(t *testing.T) {
	trainedOn := func(version int, students ...string) wire.LearnedVersion {
		remaining := &wire.RemainingData{Since: schedulertest.Noon, Dataset: strings.Repeat("a", 64)}
		return wire.LearnedVersion{Model: schedulertest.Rasch, Version: version, Remaining: remaining, Students: students}
	}
	dropped := trainedOn(2, "bob")
	dropped.DropWeights = true
	for name, c := range map[string]struct {
		learned []wire.LearnedVersion
		want    map[int][]string // blocked records by version; version 1 is in production
	}{
		"two students":      {[]wire.LearnedVersion{trainedOn(1, "ada", "bob"), trainedOn(2, "bob")}, map[int][]string{1: {"ada", "bob"}, 2: {"bob"}}},
		"unknown students":  {[]wire.LearnedVersion{trainedOn(2)}, map[int][]string{2: {"ada", "bob"}}},
		"certified student": {[]wire.LearnedVersion{trainedOn(2, "cy")}, map[int][]string{}},
		"deleted weights":   {[]wire.LearnedVersion{dropped}, map[int][]string{}},
		"another erasure":   {[]wire.LearnedVersion{trainedOn(1, "ada"), dropped}, map[int][]string{1: {"ada", "bob"}}},
	} {
		t.Run(name, func(t *testing.T) {
			h := schedulertest.NewTraffic(t, 1)
			h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 1, Stage: wire.Production})
			h.Version(2)
			ids := []string{"ada", "bob", "cy"}
			for _, id := range ids {
				h.Must(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{{ID: id, Salt: []byte("salt")}}})
			}
			h.Must(wire.CmdErase, wire.Erase{Learned: c.learned, Students: ids})
			students := h.Store.Read().ForgottenStudents(nil)
			h.Must(wire.CmdPutErasures, wire.PutErasures{Erasures: []wire.StudentErasure{{Student: "cy", Erased: students[2].Erased}}})

			got := map[int][]string{}
			var blocked []string
			for _, b := range retrain.BlockingVersions(h.Store.Read()) {
				got[b.Version] = b.Records
				blocked = append(blocked, b.Records...)
			}
			if d := cmp.Diff(c.want, got); d != "" {
				t.Errorf("blocked records (-want +got):\n%s", d)
			}
			due := retrain.DueErasures(h.Store.Read(), len(students))
			for k, s := range students[:2] {
				_, missing := retrain.LearnedModels(h.Store.Read(), s)
				waits := len(missing) > 0
				if slices.Contains(blocked, s.ID) != waits {
					t.Errorf("got the blocked records %v, but the certificate of %s waits for %q", blocked, s.ID, missing)
				}
				if isDue := slices.Contains(due, s); isDue == waits {
					t.Errorf("the certificate of %s is due: %t, want %t", s.ID, isDue, !waits)
				}
				if reasons := retrain.BlockingReasons(h.Store.Read(), students[k:k+1]); len(reasons) != len(missing) {
					t.Errorf("reasons for %s = %q, want one for each of %q", s.ID, reasons, missing)
				}
			}
		})
	}
}
