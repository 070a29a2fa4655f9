package alert_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

const overdue = "erasure-overdue map[] 1"

// newErasingWorld returns a world in which the erasure with the record ID "record-1" was just requested.
func newErasingWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	w.node("w1")
	w.requestErasure("record-1")
	return w
}

func (w *world) requestErasure(record string) {
	w.t.Helper()
	w.must(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{{ID: record, Salt: []byte("salt"), Requested: w.now}}})
}

// replaceFiles marks the files of an erasure as replaced, and returns a function that certifies the erasure.
func (w *world) replaceFiles(record string) (certify func()) {
	w.t.Helper()
	w.must(wire.CmdErase, wire.Erase{Students: []string{record}})
	c := wire.PutErasures{Erasures: []wire.StudentErasure{{Student: record, Erased: w.now}}}
	return func() { w.must(wire.CmdPutErasures, c) }
}

// blockCertificate makes the version latin@3 delay the certificate of an erasure.
func (w *world) blockCertificate(record string) {
	w.facts.BlockingReasons = func(students []*wire.ForgottenStudent) []string {
		if slices.ContainsFunc(students, func(s *wire.ForgottenStudent) bool { return s.ID == record }) {
			return []string{"latin@3 is in production"}
		}
		return nil
	}
}

// expectBlocker checks that the first incident is still open, that it names the blocker, and that neither time nor a
// new leader changes it.
func (w *world) expectBlocker(blocker string) {
	w.t.Helper()
	w.look()
	w.seen = nil
	if changes := w.after(time.Minute); changes != 0 {
		w.t.Errorf("got %d changes on a new leader, want none", changes)
	}
	w.expect(overdue)
	for _, a := range w.s.Read().OpenAlerts(nil) {
		if !strings.Contains(a.Text, blocker) || strings.Contains(a.Text, "record-") {
			w.t.Errorf("got %q, want %q and no record ID", a.Text, blocker)
		}
	}
	if resolved := w.s.Read().ResolvedAlerts(nil, 0); len(resolved) > 0 {
		w.t.Errorf("got the resolved incident %+v, want none", resolved[0])
	}
}

// Reading a list of records allocates, so allocations measure the work without a clock.
func TestErasureOverdue_DoesNotReadFinishedErasures(t *testing.T) {
	countAllocations := func(erasures int) float64 {
		w := newWorld(t)
		w.facts.Coordinators = []wire.Coordinator{{ID: "c1", Raft: "c1:1", Alive: true}}
		for k := range erasures {
			record := fmt.Sprint("record-", k)
			w.requestErasure(record)
			certify := w.replaceFiles(record)
			certify()
		}
		w.must(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: w.s.Read().ErasedThrough()})
		w.after(48 * time.Hour)
		return testing.AllocsPerRun(10, func() { w.look() })
	}
	few := countAllocations(1)
	if many := countAllocations(200); many > few {
		t.Errorf("got %v allocations with 200 erasures, want at most the %v with one", many, few)
	}
}

func TestErasureOverdue_StaysOpenUntilEveryStepIsDone(t *testing.T) {
	t.Parallel()
	w := newErasingWorld(t)
	w.facts.Coordinators = []wire.Coordinator{{ID: "c1", Raft: "c1:1", Alive: true}, {ID: "not-a-member", Alive: true}}
	w.must(wire.CmdSubmitJob, wire.SubmitJob{
		Job: wire.Job{ID: "slow"}, Stages: []wire.Stage{{Name: "one", Kind: stagekind.Noop, Run: jobfile.Batch, Tasks: 1}},
	})
	w.after(24*time.Hour - time.Second)
	w.expect()
	w.after(time.Second)
	w.expectBlocker("job slow")

	w.must(wire.CmdStopJob, wire.StopJob{Job: "slow"})
	w.expectBlocker("files")

	certify := w.replaceFiles("record-1")
	w.blockCertificate("record-1")
	w.expectBlocker("latin@3")

	w.facts.BlockingReasons = nil
	w.expectBlocker("certificate")

	certify()
	w.facts.Coordinators[0].Since = w.now // a restart
	w.expectBlocker("coordinator c1")

	w.must(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: w.s.Read().ErasedThrough()})
	w.look()
	w.expect()
}

func TestErasureOverdue_IgnoresRecentErasures(t *testing.T) {
	t.Parallel()
	w := newErasingWorld(t)
	certify := w.replaceFiles("record-1")
	w.after(25 * time.Hour)
	w.requestErasure("record-2")
	w.blockCertificate("record-2")
	w.expectBlocker("certificate")
	certify()
	w.look()
	w.expect()
}

func TestErasureOverdue_IgnoresDisksThatLackOnlyARecentErasure(t *testing.T) {
	t.Parallel()
	w := newErasingWorld(t)
	w.facts.Coordinators = []wire.Coordinator{{ID: "c1", Raft: "c1:1", Alive: true}}
	certify := w.replaceFiles("record-1")
	certify()
	w.must(wire.CmdCleanedDisk, wire.CleanedDisk{Coordinator: "c1", Through: w.s.Read().ErasedThrough()})
	w.after(25 * time.Hour)
	w.requestErasure("record-2")
	certify = w.replaceFiles("record-2")
	certify()
	w.after(time.Hour)
	w.expect()
	w.after(24 * time.Hour)
	w.expectBlocker("coordinator c1")
}

func TestErasureOverdue_GivesNewCoordinatorTimeToClean(t *testing.T) {
	t.Parallel()
	w := newErasingWorld(t)
	certify := w.replaceFiles("record-1")
	certify()
	w.after(100 * time.Hour)
	w.facts.Coordinators = []wire.Coordinator{{ID: "c4", Raft: "c4:1", Alive: true, Since: w.now}}
	w.after(time.Minute)
	w.expect()
	w.after(time.Hour)
	w.expectBlocker("coordinator c4")
}

func TestErasureOverdue_FollowsTheDeadline(t *testing.T) {
	t.Parallel()
	const deadline = 21 * 24 * time.Hour
	for blocker, delay := range map[string]time.Duration{"files": 24 * time.Hour, "latin@3": deadline} {
		w := newWorld(t)
		w.node("w1")
		record := wire.ForgottenStudent{ID: "record-1", Salt: []byte("salt"), Requested: w.now, Deadline: w.now + deadline.Milliseconds()}
		w.must(wire.CmdForgetStudents, wire.ForgetStudents{Students: []wire.ForgottenStudent{record}})
		w.blockCertificate(record.ID)
		if blocker != "files" {
			w.replaceFiles(record.ID)
		}
		w.after(delay - time.Second)
		w.expect()
		w.after(time.Second)
		w.expectBlocker(blocker)
	}
}
