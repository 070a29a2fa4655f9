package schedule

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

func TestScheduleStatus_ReportsSkippedRuns(t *testing.T) {
	t.Parallel()
	started := wire.Firing{State: wire.FiringStarted}
	skipped := wire.Firing{State: wire.FiringSkipped, Reason: "the upload is gone"}
	for last, want := range map[wire.Status]string{wire.Done: "skipped", wire.Failed: "failed", wire.Running: "running"} {
		s := wire.ScheduleView{History: []wire.FiringView{{Firing: started, Status: last}, {Firing: skipped}}}
		s.Runs = []wire.Firing{started, skipped}
		if status, warning := scheduleStatus(s); status != want || !strings.Contains(warning, skipped.Reason) {
			t.Errorf("after a %s run: got %q and %q, want %q and the reason", last, status, warning, want)
		}
	}
}
