package quality

import (
	"fmt"
	"time"
)

// Clock says whether event times are real dates, or numbers that only order a student's answers.
type Clock struct {
	Is  bool   `json:"is"`
	Why string `json:"why"`
}

// The two assumptions about event times.
const (
	asOrder = iota // times only give an order
	asClock        // times are real dates
)

// wayOf returns asClock or asOrder.
func wayOf(isClock bool) int {
	if isClock {
		return asClock
	}
	return asOrder
}

// clockCount counts the event times that are plausible as real dates. In a typical log, either nearly all times or
// almost none are plausible, so the majority decides, and a few corrupt times do not change the result.
type clockCount struct {
	all, within int64
	milli, kilo int64 // implausible times that would be plausible after dividing (milli) or multiplying (kilo) by 1000
}

func (c *clockCount) add(l *limits, t int64) {
	c.all++
	switch {
	case l.isDate(t):
		c.within++
	case l.isDate(t / 1000):
		c.milli++
	case t > 0 && t <= l.late/1000 && l.isDate(t*1000):
		c.kilo++
	}
}

func (c *clockCount) merge(o clockCount) {
	*c = clockCount{c.all + o.all, c.within + o.within, c.milli + o.milli, c.kilo + o.kilo}
}

// isDate reports whether t can be a real date.
func (l *limits) isDate(t int64) bool { return t >= l.early && t <= l.late }

// decide returns whether the event times are real dates, and why.
func (c *clockCount) decide(l limits) Clock {
	to := formatDate(l.late)
	if c.all == 0 {
		return Clock{Why: "there are no events"}
	}
	if 2*c.within > c.all {
		return Clock{true, fmt.Sprintf("%s of %s event times lie between 1990 and %s", groupDigits(c.within), groupDigits(c.all), to)}
	}
	why := fmt.Sprintf("event times only give an order: %s of %s lie between 1990 and %s", groupDigits(c.within), groupDigits(c.all), to)
	switch {
	case 2*c.milli > c.all:
		why += "; they would with a time unit a thousand times as fine (data.columns.time_unit)"
	case 2*c.kilo > c.all:
		why += "; they would with a time unit a thousand times as coarse (data.columns.time_unit)"
	}
	return Clock{Why: why}
}

func formatDate(micro int64) string { return time.UnixMicro(micro).UTC().Format(time.DateOnly) }

func formatTimestamp(micro int64) string {
	return time.UnixMicro(micro).UTC().Format("2006-01-02 15:04:05Z")
}
