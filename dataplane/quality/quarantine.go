package quality

import (
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// cause is the reason why an event is quarantined.
type cause uint8

const (
	causeNone     cause = iota
	causeElapsed        // response time out of range
	causeEarly          // time before limits.early
	causeLate           // time after limits.late
	causeSkew           // time later than the run by more than limits.maxSkew
	causeID             // repeats an event with the same id, item and skill
	causeSameTime       // repeats an event with the same time, order, item and skill
	numCauses
)

func (c cause) String() string {
	return [numCauses]string{
		"kept", "response time out of range", "time before 1990", "time more than ten years after the run",
		"time later than the run by more than the skew allowed", "repeats an event of the same id", "repeats an event of the same time and item",
	}[c]
}

// quarantine decides which events are quarantined. It decides twice for each event: under asOrder and under asClock.
type quarantine struct {
	limits limits
	kept   map[lake.Record]uint8 // the current student's records; bit asOrder or asClock is set if the record was kept under that assumption
}

func newQuarantine(l limits) *quarantine {
	return &quarantine{limits: l, kept: map[lake.Record]uint8{}}
}

// causes returns why an event is quarantined, under each assumption. first is true for the first
// event of a student.
func (j *quarantine) causes(first bool, e *dataplane.Event) (out [2]cause) {
	if first {
		j.kept = dataplane.Emptied(j.kept)
	}
	record, known := lake.RecordOf(e)
	repeats := causeSameTime
	if e.ID != "" {
		repeats = causeID
	}
	var before uint8
	if known {
		before = j.kept[record]
	}
	kept := before
	for way := range out {
		out[way] = j.limits.causeOf(way, e)
		switch {
		case out[way] != causeNone:
		case before&(1<<way) != 0:
			out[way] = repeats
		default:
			kept |= 1 << way
		}
	}
	if known && kept != before {
		j.kept[record] = kept
	}
	return out
}

// causeOf returns why an event is quarantined, or causeNone. way is asOrder or asClock. causeOf does not look for
// duplicates.
func (l *limits) causeOf(way int, e *dataplane.Event) cause {
	switch {
	case e.Elapsed < 0 || e.Elapsed > dataplane.MaxElapsed:
		return causeElapsed
	case way != asClock:
		return causeNone
	}
	return l.causeOfDate(e.Time)
}

// causeOfDate returns why t is not a plausible date, or causeNone.
func (l *limits) causeOfDate(t int64) cause {
	switch {
	case t < l.early:
		return causeEarly
	case l.maxSkew > 0 && t > l.at+l.maxSkew && t <= l.late:
		return causeSkew
	case t > l.late:
		return causeLate
	}
	return causeNone
}

// A Filter identifies the events that a Check quarantined, in a second pass over the same events. It is not safe for
// concurrent use.
type Filter struct {
	quarantine *quarantine
	way        int
	last       string
}

// Filter returns a filter for the events that the check has seen. Call it after the last event. The filter is needed
// only if the report lists quarantined events.
func (c *Check) Filter() *Filter {
	f := &Filter{quarantine: newQuarantine(c.limits), way: asOrder}
	if c.clock.decide(c.limits).Is {
		f.way = asClock
	}
	return f
}

// Event reports whether an event is kept and, if not, why. Events must come in the same order as
// for the check.
func (f *Filter) Event(e dataplane.Event) (keep bool, why lake.Reject) {
	first := f.last == "" || e.Student != f.last
	f.last = e.Student
	cause := f.quarantine.causes(first, &e)[f.way]
	if cause == causeNone {
		return true, lake.Reject{}
	}
	return false, f.reject(&e, cause)
}

// reject returns the reject for a quarantined event. It names the event by its id or time, never by
// its student.
func (f *Filter) reject(e *dataplane.Event, c cause) lake.Reject {
	r := lake.Reject{At: "event " + e.ID, Column: "time", Reason: c.String()}
	if e.ID == "" {
		r.At = "an event without id, at " + f.formatTime(e.Time)
	}
	switch c {
	case causeElapsed:
		r.Column = "elapsed"
		r.Reason = fmt.Sprintf("a response time of %d ms", e.Elapsed)
	case causeEarly, causeLate:
		r.Reason = fmt.Sprintf("%s is no time of a log that is extracted on %s", f.formatTime(e.Time), formatDate(f.quarantine.limits.at))
	case causeSkew:
		r.Reason = fmt.Sprintf("%s is %s later than the run, at %s", f.formatTime(e.Time), formatDuration(e.Time-f.quarantine.limits.at), f.formatTime(f.quarantine.limits.at))
	case causeID:
		r.Column = "id"
	case causeSameTime:
		r.Column = ""
	default:
	}
	return r
}

// formatTime formats an event's time: as a date, or as a number if it only gives an order.
func (f *Filter) formatTime(t int64) string {
	if f.way == asClock {
		return formatTimestamp(t)
	}
	return fmt.Sprintf("order %d", t)
}
