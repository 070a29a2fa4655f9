package jobfile

import "cmp"

const defaultMaxWait = "7d"

// WaitStart returns the time that lies schedule.max_wait before a run. Both times are in Unix milliseconds.
func (s ScheduleSpec) WaitStart(run int64) int64 { return s.before(run, s.maxWait()) }

// maxWait returns schedule.max_wait, or the zero Window if it is invalid.
func (s ScheduleSpec) maxWait() Window {
	w, _ := ParseWindow(Run + "-" + cmp.Or(s.MaxWait, defaultMaxWait))
	return w
}

// checkWaiting checks the keys that let a scheduled run wait for new answers.
func (d *decoder) checkWaiting(spec *Spec) {
	s := spec.Schedule
	isFraction := s.MinNew >= 0 && s.MinNew <= 1
	switch {
	case !isFraction:
		d.errorAt("schedule.min_new", "is %v; it must be a fraction from 0 to 1, such as 0.05", s.MinNew)
	case s.MinNew > 0 && spec.Kind != "pipeline":
		d.errorAt("schedule.min_new", "applies only to a job of kind pipeline")
	}
	if s.maxWait() == (Window{}) {
		d.errorAt("schedule.max_wait", "%q is not a positive duration, such as 7d or 36h", s.MaxWait)
	}
}
