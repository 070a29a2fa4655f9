package alert

import (
	"fmt"
	"slices"
	"strings"

	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// minSkippedRuns is the number of consecutive skipped runs that counts as a problem. A single slow run or a short outage
// needs no attention.
const minSkippedRuns = 2

// findSkippingSchedules adds the schedules that keep skipping their runs, although they are not paused.
func findSkippingSchedules(in Input, add func(string, problem)) {
	for _, s := range in.View.Schedules(nil) {
		if s.Paused {
			continue
		}
		if reason := reasonForSkipping(in.View, s); reason != "" {
			add(jobfile.WhenSkipped, problem{
				key: s.Name, labels: map[string]string{"schedule": s.Name, "job": s.Name},
				text: fmt.Sprintf("schedule %s keeps skipping its runs: %s", s.Name, shortenLine(privacy.HideError(reason))),
				todo: fmt.Sprintf(`See its runs with "cohort schedule show %s". After fixing the cause, run "cohort schedule trigger %[1]s"`, s.Name),
			})
		}
	}
}

// reasonForSkipping returns why a schedule keeps skipping its runs, or "" if it does not.
func reasonForSkipping(v View, s *wire.Schedule) string {
	if s.When.Overlap == jobfile.OverlapStop && countInterruptedRuns(v, s) >= minSkippedRuns {
		return "each run is stopped before it finishes, because the next run is due (overlap: stop)"
	}
	skipped := s.SkippedRuns()
	if len(skipped) < minSkippedRuns {
		return ""
	}
	newest := skipped[len(skipped)-1]
	if newest.State == wire.FiringMissed && len(s.Waiting) > 0 {
		return "" // the schedule is catching up after an outage
	}
	return newest.Reason
}

// countInterruptedRuns counts the runs that the schedule has stopped since a run last ended in another way.
func countInterruptedRuns(v View, s *wire.Schedule) (count int) {
	for _, run := range slices.Backward(s.Runs) {
		j, ok := v.Job(nil, run.Job)
		if !ok || !j.Status.Final() {
			continue
		}
		if !strings.HasPrefix(j.Reason, wire.ReasonOverlap) {
			break
		}
		count++
	}
	return count
}
