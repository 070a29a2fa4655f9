package alert_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/alert"
	"cohort/coordinator/wire"
)

func TestEvents_ReportARunOnceAlsoAfterItsScheduleIsDeleted(t *testing.T) {
	t.Parallel()
	w := scheduledWorld(t, "skip")
	rules := []jobfile.AlertRule{{Name: "ran", When: jobfile.WhenRunFinished}}
	w.trigger()
	w.must(wire.CmdStopJob, wire.StopJob{Job: w.s.Read().OpenJobs()[0].ID})
	if got := alert.Events(w.s.Read(), rules, w.now); len(got) != 1 {
		t.Errorf("events = %v, want one", got)
	}

	w.must(wire.CmdDeleteSchedule, wire.DeleteSchedule{Name: "nightly"})

	if got := alert.Events(w.s.Read(), rules, w.now); len(got) != 1 {
		t.Errorf("events without the schedule = %v, want one", got)
	}
}
