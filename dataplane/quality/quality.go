// Package quality runs the data quality checks that decide whether a dataset is suitable for
// training. It checks completeness, nulls, ranges, duplicates, freshness, label balance, and drift
// from the last accepted dataset. It computes a report and a profile from events without reading
// the clock or performing I/O, so the results are identical on every machine.
package quality

import (
	"errors"
	"fmt"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/settings"
	"cohort/dataplane/support/duration"
)

// Input has the settings of a check, and information about the dataset that its events do not provide.
type Input struct {
	Name      string // the pipeline's name
	At        int64  // the run's time, in Unix milliseconds
	FreshAt   int64  // replaces At in the freshness gate, if it is later
	Spec      settings.Validate
	Columns   settings.Columns // names of the columns that the extraction has mapped
	Counts    Counts           // the extraction's row counts
	Reference *Profile         // profile of the last accepted dataset, or nil
	// LikeWithLike selects the drift gates of featurelevel.ChangingCourses. They compare the dataset with Baseline, and
	// use Reference to describe the population. Otherwise any significant difference from Reference fails.
	LikeWithLike bool
	// SharedItems lets a minority of the students have other skills for known items, if
	// the baseline already has items under several skills.
	SharedItems bool
	Baseline    *Baseline // the last accepted dataset, or nil
}

// Counts has the row counts of an extraction.
type Counts struct {
	Rows     int64  `json:"rows"`
	Kept     int64  `json:"kept"`
	Rejected int64  `json:"rejected"` // rows that are not valid events
	Dropped  []Drop `json:"dropped"`  // rows dropped by a rule of the job

	Skipped []lake.SkippedFiles `json:"skipped,omitempty"` // whole files that were not read; their rows are not counted
}

// Drop counts rows that were left out by a rule.
type Drop struct {
	Reason string `json:"reason"`
	Rows   int64  `json:"rows"`
}

// ErrOrder means that a student's events are not in canonical order.
var ErrOrder = errors.New("events are not in canonical order")

// A Check checks one dataset. It takes the extraction's rejects in any order, and then the events, grouped by student
// and in canonical order. It is not safe for concurrent use.
type Check struct {
	in         Input
	limits     limits
	rejects    rejectCounts
	skills     names
	quarantine *quarantine
	clock      clockCount
	units      *timeUnits
	comparison *comparison // nil without a baseline
	// counts is indexed by asOrder and asClock. Whether event times are real dates is known only after the last event,
	// so events are counted under both assumptions.
	counts [2]*eventCounts
	last   dataplane.Event // the previous event
	seen   int64           // number of events
}

// New returns a Check. It returns an error if the settings in the input are invalid.
func New(in Input) (*Check, error) {
	l, err := newLimits(in.At, in.Spec)
	if err != nil {
		return nil, err
	}
	c := &Check{in: in, limits: l, rejects: newRejectCounts(), quarantine: newQuarantine(l), units: newTimeUnits(l, in)}
	if in.Spec.Drift && in.Baseline != nil {
		c.comparison = newComparison(in.Baseline)
		in.Baseline.sharesItems = in.SharedItems && in.Baseline.varying > 0
	}
	for as := range c.counts {
		c.counts[as] = newEventCounts(l, as == asClock)
	}
	return c, nil
}

// Reject counts a row that the extraction has rejected.
func (c *Check) Reject(r lake.Reject) { c.rejects.add(r) }

// OutOfBounds notes the time of an event that the run does not use, because a wrong unit may be the reason.
func (c *Check) OutOfBounds(time int64) { c.units.add(time) }

// Event checks the next event.
func (c *Check) Event(e dataplane.Event) error {
	first := c.seen == 0 || e.Student != c.last.Student
	if !first && e.Time < c.last.Time {
		return fmt.Errorf("%w: event %d", ErrOrder, c.seen)
	}
	c.last = e
	c.seen++
	c.clock.add(&c.limits, e.Time)
	skill := c.skills.number(e.Skill)
	causes := c.quarantine.causes(first, &e)
	for as, cause := range causes {
		c.counts[as].add(first, &e, skill, cause)
	}
	c.units.add(e.Time)
	if c.comparison != nil {
		c.comparison.add(&e, causes)
	}
	return nil
}

// Finish returns the report and the dataset's profile. If the dataset is accepted, later datasets are compared with
// that profile.
func (c *Check) Finish() (*Report, *Profile) {
	clock := c.clock.decide(c.limits)
	as := asOrder
	if clock.Is {
		as = asClock
	}
	t := c.counts[as]
	p := t.profile(c.in.At, clock.Is, c.skills.texts)
	r := &Report{
		Version: reportVersion, Name: c.in.Name, At: c.in.At, Rows: c.in.Counts, Clock: clock,
		Events: t.events, Students: t.students, Skills: len(p.Skills), Right: t.right, Quarantined: t.quarantined(),
	}
	g := gates{in: c.in, limits: c.limits, clock: clock, seen: c.seen, rejects: &c.rejects, counts: t, profile: p}
	var drift []Gate
	if c.in.LikeWithLike {
		p.LastScaled = c.units.lastScaled
		r.Drift, drift = c.likeWithLike(p)
	} else {
		r.Drift, drift = g.drift()
	}
	r.Gates = append(g.all(), drift...)
	r.summarize()
	return r, p
}

// limits has the settings of a check in the unit of event times, microseconds.
type limits struct {
	at          int64 // the run's time
	early, late int64 // a real date lies in [early, late]
	maxSkew     int64 // maximum time by which an event may be later than the run; 0 disables the limit
	maxAge      int64 // maximum age of the newest event; 0 disables the limit
}

const (
	// All durations and times in this block are in microseconds, except the constant named latest.
	millisecond = 1000 // one millisecond, in microseconds
	day         = 24 * 3600 * 1000 * millisecond
	// earliest is 1990-01-01. No log of a learning system is older.
	earliest = 631_152_000 * 1000 * millisecond
	// ahead is how far after the run a time may be and still count as a real date: ten years.
	ahead = 3653 * day
	// latest is the latest time of a run, in Unix milliseconds: the end of the year 9999.
	latest = 253_402_300_800_000
)

// dateLimits returns the limits that depend only on the run's time, which is in Unix milliseconds.
func dateLimits(at int64) limits {
	return limits{at: at * millisecond, early: earliest, late: at*millisecond + ahead}
}

func newLimits(at int64, s settings.Validate) (limits, error) {
	if at < 0 || at > latest {
		return limits{}, fmt.Errorf("validate: the run's time %d is not a Unix time in milliseconds", at)
	}
	l := dateLimits(at)
	for _, d := range []struct {
		key, text string
		to        *int64
	}{{"skew", s.Skew, &l.maxSkew}, {"freshness", s.Freshness, &l.maxAge}} {
		if d.text == "" {
			continue
		}
		v, err := duration.Parse(d.text)
		if err != nil || v <= 0 {
			return limits{}, fmt.Errorf("validate.%s: %q is not a duration such as 90m or 48h", d.key, d.text)
		}
		*d.to = max(v.Microseconds(), 1)
	}
	return l, nil
}

// names assigns numbers to strings in order of first occurrence.
type names struct {
	numbers map[string]uint32
	texts   []string
}

func (n *names) number(text string) uint32 {
	if k, ok := n.numbers[text]; ok {
		return k
	}
	if n.numbers == nil {
		n.numbers = map[string]uint32{}
	}
	text = strings.Clone(text) // clone, because text may be a substring of a much larger string
	k := uint32(len(n.texts))
	n.numbers[text] = k
	n.texts = append(n.texts, text)
	return k
}
