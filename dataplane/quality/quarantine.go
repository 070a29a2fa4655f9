package quality

import (
	"fmt"
	"hash/maphash"
	"math/bits"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/phrase"
	"cohort/dataplane/settings"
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
	seed   maphash.Seed

	// These fields describe the current student.
	causes [][2]cause
	kept   map[lake.Record]uint8 // bit asOrder or asClock is set if the record was kept under that assumption
	hashes []uint64              // a hash table of the records' hashes
}

func newQuarantine(l limits) *quarantine { return &quarantine{limits: l, seed: maphash.MakeSeed()} }

// causesOf returns why each of a student's events is quarantined, under each assumption. The result is valid until the next call.
func (j *quarantine) causesOf(events []dataplane.Event) [][2]cause {
	j.causes = j.causes[:0]
	if j.mayRepeat(events) {
		j.kept = dataplane.Emptied(j.kept)
		for k := range events {
			j.causes = append(j.causes, j.causesOfNext(&events[k]))
		}
		return j.causes
	}
	for k := range events {
		j.causes = append(j.causes, [2]cause{j.limits.causeOf(asOrder, &events[k]), j.limits.causeOf(asClock, &events[k])})
	}
	return j.causes
}

// mayRepeat returns false only if no two events have the same lake.Record. It compares hashes, which is several times faster than
// the map in causesOfNext.
func (j *quarantine) mayRepeat(events []dataplane.Event) bool {
	size := 2 << bits.Len(uint(len(events)))
	j.hashes = slices.Grow(j.hashes[:0], size)[:size]
	clear(j.hashes)
	for k := range events {
		hash := j.hashRecord(&events[k])
		slot := int(hash>>1) & (size - 1)
		for ; j.hashes[slot] != 0; slot = (slot + 1) & (size - 1) {
			if j.hashes[slot] == hash {
				return true
			}
		}
		j.hashes[slot] = hash
	}
	return false
}

// hashRecord returns a hash of an event's lake.Record, which is never 0.
func (j *quarantine) hashRecord(e *dataplane.Event) uint64 {
	answer := maphash.String(j.seed, e.ID)
	if e.ID == "" {
		answer = maphash.Comparable(j.seed, [2]int64{e.Time, e.Order})
	}
	names := 3*maphash.String(j.seed, e.Item) + 5*maphash.String(j.seed, e.Skill)
	return (answer + names) | 1
}

// causesOfNext returns the causes of the current student's next event.
func (j *quarantine) causesOfNext(e *dataplane.Event) (out [2]cause) {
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
}

// NewFilter returns a filter for a check with the given time and settings. isClock is the result of Check.IsClock.
func NewFilter(at int64, spec settings.Validate, isClock bool) (*Filter, error) {
	l, err := newLimits(at, spec)
	return &Filter{quarantine: newQuarantine(l), way: wayOf(isClock)}, err
}

// Separate removes the quarantined events from a student's events, in place. It returns the remaining events, and a reject for each
// removed event.
func (f *Filter) Separate(events []dataplane.Event) (kept []dataplane.Event, rejects []lake.Reject) {
	kept = events[:0]
	for k, causes := range f.quarantine.causesOf(events) {
		if c := causes[f.way]; c != causeNone {
			rejects = append(rejects, f.reject(&events[k], c))
		} else {
			kept = append(kept, events[k])
		}
	}
	return kept, rejects
}

// reject returns the reject for a quarantined event. It names the event by its id or time, never by
// its student.
func (f *Filter) reject(e *dataplane.Event, c cause) lake.Reject {
	r := lake.Reject{At: phrase.Event.Format(e.ID), Column: "time", Reason: c.String()}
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
