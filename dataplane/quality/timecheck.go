package quality

import (
	"fmt"

	"cohort/dataplane/settings"
)

// A TimeCheck finds the events whose times can't be right, such as those of a device whose clock begins in 1970. They are
// those that a Check of a pipeline quarantines for their times. It is for data that are read without a Check. All
// events are added before Wrong is called.
type TimeCheck struct {
	limits limits
	clock  clockCount
	wrong  int64 // events whose times can't be right if times are real dates
}

// NewTimeCheck returns a TimeCheck for a run at a time, in Unix milliseconds.
func NewTimeCheck(at int64) (*TimeCheck, error) {
	l, err := newLimits(at, settings.DefaultValidate())
	return &TimeCheck{limits: l}, err
}

// Add adds the time of an event, in microseconds.
func (c *TimeCheck) Add(time int64) {
	c.clock.add(&c.limits, time)
	if c.limits.causeOfDate(time) != causeNone {
		c.wrong++
	}
}

// HasWrong reports whether the time of any event can't be right.
func (c *TimeCheck) HasWrong() bool { return c.wrong > 0 && c.clock.decide(c.limits).Is }

// Wrong says why a time can't be right; empty: it can.
func (c *TimeCheck) Wrong(time int64) string {
	switch cause := c.limits.causeOfDate(time); {
	case cause == causeNone || !c.HasWrong():
		return ""
	case cause == causeSkew:
		return cause.String() + "; if it is a local time, set data.columns.time_zone"
	default:
		return cause.String()
	}
}

// Warning returns a warning if some times are real dates, but too few to tell the others from them; empty: there is
// nothing to warn of.
func (c *TimeCheck) Warning() string {
	if clock := c.clock.decide(c.limits); !clock.Is && c.clock.within > 0 {
		return fmt.Sprintf("%s. The other times are treated as earlier or later answers", clock.Why)
	}
	return ""
}
