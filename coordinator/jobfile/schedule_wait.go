package jobfile

import (
	"cmp"
	"math"
	"strings"
	"time"
)

// DefaultMaxWait is the default of schedule.max_wait.
const DefaultMaxWait = "7d"

// WaitStart returns the time that lies schedule.max_wait before a run. Both times are in Unix milliseconds.
func (s ScheduleSpec) WaitStart(run int64) int64 { return s.before(run, s.maxWait()) }

// maxWait returns schedule.max_wait, or the zero Window if it is invalid.
func (s ScheduleSpec) maxWait() Window {
	w, _ := ParseWindow(Run + "-" + cmp.Or(s.MaxWait, DefaultMaxWait))
	return w
}

// checkWaiting checks the keys that let a scheduled run wait for new answers.
func (d *decoder) checkWaiting(spec *Spec) {
	s := spec.Schedule
	isFraction := s.MinNew >= 0 && s.MinNew <= 1
	switch {
	case !isFraction:
		d.errorAt("schedule.min_new", "is %v; it must be a fraction from 0 to 1, such as 0.05", s.MinNew)
	case s.MinNew > 0 && !spec.IsPipeline():
		d.errorAt("schedule.min_new", "applies only to a job of kind pipeline%s", spec.pipelineAdvice())
	}
	switch wait := s.maxWait(); {
	case wait == Window{}:
		d.errorAt("schedule.max_wait", "%q is not a positive duration, such as 7d or 36h", s.MaxWait)
	case strings.HasSuffix(s.MaxWait, "m") && wait.Span < s.shortestInterval():
		d.errorAt("schedule.max_wait", "is %q, which is less than the time between two runs; %s", s.MaxWait, monthsAdvice)
	}
}

// shortestInterval returns the minimum time between two runs, or 0 if the cron expression is invalid. It samples the runs
// after a fixed date, so that a job file's validity does not depend on the clock.
func (s ScheduleSpec) shortestInterval() (shortest time.Duration) {
	const sampledRuns = 100
	line, err := s.Line()
	if err != nil {
		return 0
	}
	from := time.Date(2024, time.January, 1, 0, 0, 0, 0, time.UTC)
	runs := line.Between(from.UnixMilli(), math.MaxInt64, sampledRuns)
	for k := 1; k < len(runs); k++ {
		interval := time.Duration(runs[k]-runs[k-1]) * time.Millisecond
		if k == 1 || interval < shortest {
			shortest = interval
		}
	}
	return shortest
}
