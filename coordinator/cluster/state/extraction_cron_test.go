package state_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestAssignments_GiveExtractionTheCronOfItsSchedule(t *testing.T) {
	for level, want := range map[int]string{featurelevel.RecordedGaps - 1: "", featurelevel.RecordedGaps: "@weekly"} {
		l := newLogAt(t, level)
		l.node("a", "s-a", 1)
		l.submit("first", sourced())
		j, _ := l.s.Read().Job(nil, "first")
		schedule := wire.Schedule{Name: j.Name, Spec: "kind: pipeline", When: jobfile.ScheduleSpec{Cron: "@weekly"}.Filled()}
		l.must(wire.CmdPutSchedule, wire.PutSchedule{Schedule: schedule})
		l.place(false, on("first/extract/0", "a"))
		if got := l.s.Read().Assignments(nil, "a", "s-a")[0].Cron; got != want {
			t.Errorf("level %d: Cron = %q, want %q", level, got, want)
		}
	}
}
