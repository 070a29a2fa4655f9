package jobfile

import (
	"regexp"
	"strings"
	"time"

	"cohort/coordinator/cron"
	"cohort/dataplane/support/duration"
)

// Window is how far back from its start time a run reads events: either a duration or a number of calendar days.
type Window struct {
	Span time.Duration
	Days int
}

// maxWindowDays is the maximum length of a window in days: a hundred years.
const maxWindowDays = 36_525

const day = 24 * time.Hour

// wholeDays matches the durations that a window counts in calendar days.
var wholeDays = regexp.MustCompile(`^[0-9]+d$`)

// ParseWindow parses a bound that is relative to the run, such as "run-7d" or "run-12h". "7d" is short for "run-7d". ok
// is false if s is not a relative bound. If s is relative but invalid, ok is true and the Window is zero.
func ParseWindow(s string) (w Window, ok bool) {
	text, moves := strings.CutPrefix(s, Run+"-")
	if !moves && !wholeDays.MatchString(text) {
		return Window{}, false
	}
	span, err := duration.Parse(text)
	switch {
	case err != nil || span < time.Millisecond:
		return Window{}, true
	case !wholeDays.MatchString(text):
		return Window{Span: span}, true
	case span > maxWindowDays*day:
		return Window{}, true
	}
	return Window{Days: int(span / day)}, true
}

// BeforeRun is like ParseWindow, but returns the window as a duration, counting a day as 24 hours. If s is relative but
// invalid, ok is true and span is 0.
func BeforeRun(s string) (span time.Duration, ok bool) {
	w, ok := ParseWindow(s)
	return w.Span + time.Duration(w.Days)*day, ok
}

// WindowStart returns the start of the range from which a run reads events. moves is false if source.from is not
// relative to the run. Both times are in Unix milliseconds. Calendar days use the schedule's time zone, or UTC without
// a schedule.
func (s Spec) WindowStart(run int64) (from int64, moves bool) {
	w, moves := ParseWindow(s.Source.From)
	return s.Schedule.before(run, w), moves
}

// before returns the start of a window that ends at a run. Both times are in Unix milliseconds.
func (s ScheduleSpec) before(run int64, w Window) int64 {
	if w.Days == 0 {
		return run - w.Span.Milliseconds()
	}
	line, err := s.Line()
	if err != nil {
		line = cron.Line{} // the file was validated, so an error means that it has no schedule
	}
	return line.DaysBefore(run, w.Days)
}

// FixWindow rewrites a window of calendar days as its exact duration for the given run, so that the window no longer
// depends on the schedule.
func (s *Spec) FixWindow(run int64) {
	if w, _ := ParseWindow(s.Source.From); w.Days > 0 {
		from, _ := s.WindowStart(run)
		s.Source.From = Run + "-" + (time.Duration(run-from) * time.Millisecond).String()
	}
}
