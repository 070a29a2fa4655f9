package erasure

import (
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"cohort/coordinator/scheduler/retrain"
	"cohort/coordinator/wire"
)

// finishErasures adds certified erasures whose data has left the disk.
func (l *leader) finishErasures(count int) {
	l.t.Helper()
	matches := make([]match, count)
	for k := range matches {
		matches[k].Student = fmt.Sprint("pupil-", k)
	}
	l.apply(wire.CmdForgetStudents, l.commandOf(l.State.Read(), matches, nil))
	l.apply(wire.CmdErase, wire.Erase{Students: unfinishedRecordIDs(l.State.Read()), Redactions: &wire.Redactions{}})
	var certificates wire.PutErasures
	for _, record := range l.State.Read().ForgottenStudents(nil) {
		certificates.Erasures = append(certificates.Erasures, wire.StudentErasure{Student: record.ID, Erased: record.Erased})
	}
	l.apply(wire.CmdPutErasures, certificates)
	l.apply(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: l.State.Read().ErasedThrough()})
	l.updateProgress(l.t.Context())
}

func TestUpdateProgress_DropsALookupOnceEveryDiskIsClean(t *testing.T) {
	t.Parallel()
	l := newLeader(t, wire.FeatureLevel)
	ada := match{StudentToForget: wire.StudentToForget{Student: "ada"}}
	l.apply(wire.CmdForgetStudents, l.commandOf(l.State.Read(), []match{ada}, nil))
	records := unfinishedRecordIDs(l.State.Read())
	expectLookup := func(when string, want bool) {
		t.Helper()
		l.updateProgress(t.Context())
		if _, got := l.State.Read().ErasureLookup(records[0]); got != want {
			t.Errorf("%s: the lookup exists: %t, want %t", when, got, want)
		}
	}
	expectLookup("after the request", true)
	l.apply(wire.CmdErase, wire.Erase{Students: records})
	expectLookup("after the pass", true)
	l.apply(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: l.State.Read().ErasedThrough()})
	expectLookup("after the cleanup", false)
}

// Reading a list of records allocates, so allocations measure the work without a clock.
func TestFrequentWork_DoesNotReadFinishedErasures(t *testing.T) {
	countAllocations := func(erasures int) float64 {
		l := newLeader(t, wire.FeatureLevel)
		l.finishErasures(erasures)
		return testing.AllocsPerRun(10, func() {
			v := l.State.Read()
			IsDue(v, time.Now())
			IsDiskClean(v, "c1", v.Index())
			retrain.DueErasures(v, 1)
			listIfChanged(v, v.ErasureSummary(nil).Digest)
			l.updateProgress(t.Context())
		})
	}
	few := countAllocations(1)
	if many := countAllocations(500); many > few {
		t.Errorf("got %v allocations with 500 erasures, want at most the %v with one", many, few)
	}
}

func TestServeForgotten_SendsTheStudentsOnlyIfTheDigestDiffers(t *testing.T) {
	t.Parallel()
	l := newLeader(t, wire.FeatureLevel)
	expect := func(query string, wantStudents int) (digest string) {
		t.Helper()
		r, err := l.serveForgotten(httptest.NewRequestWithContext(t.Context(), "GET", "/v1/forgotten"+query, nil))
		l.check(err)
		if got := len(r.Students); got != wantStudents {
			t.Errorf("query %q: got %d students, want %d", query, got, wantStudents)
		}
		return r.Digest
	}
	l.finishErasures(1)
	if got := expect("", 1); got != "" {
		t.Errorf("digest without the parameter = %q, want none", got)
	}
	first := expect("?digest=", 1)
	if got := expect("?digest="+first, 0); got != first {
		t.Errorf("digest of the unchanged list = %q, want %q", got, first)
	}
	l.finishErasures(2)
	expect("?digest="+first, 2)
}
