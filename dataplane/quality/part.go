package quality

import (
	"fmt"

	"cohort/dataplane"
	"cohort/dataplane/settings"
)

// PartInput has the settings of a PartCheck. They are the same for all parts of a dataset.
type PartInput struct {
	At    int64 // see Input
	Spec  settings.Validate
	Parts int // number of parts, among which the students are divided at random
	// HasBaseline is true if the part is compared with the last accepted dataset, which has BaselineEvents events.
	HasBaseline    bool
	BaselineEvents int64
	// CountsCopies makes the check look for further copies of accepted events. It extends the summary, so it needs
	// featurelevel.CutExports.
	CountsCopies bool
	// Facts is nil at first. The check then makes assumptions, and Check.Misjudged says whether they held.
	Facts *Facts
}

// Facts describe the whole of the last accepted dataset.
type Facts struct {
	IsDated bool  // its times are real dates
	Since   int64 // events up to this time have been accepted
}

// A PartCheck checks the students of one part of a dataset, for Check.Merge. It is not safe for concurrent use.
type PartCheck struct {
	// WasExcluded reports whether the last accepted dataset lacks an event because its run has excluded the event. Such a restored
	// event counts as accepted. WasExcluded is nil if that run had no exclusions.
	WasExcluded func(*dataplane.Event) bool

	summary
	limits     limits
	quarantine *quarantine
	comparer   *comparer // nil without a baseline

	skillOf []uint32 // the skill numbers of the current student's events
}

// NewPartCheck returns a PartCheck. It returns an error if the settings in the input are invalid.
func NewPartCheck(in PartInput) (*PartCheck, error) {
	l, err := newLimits(in.At, in.Spec)
	if err != nil {
		return nil, err
	}
	p := &PartCheck{summary: newSummary(l, in.Parts), limits: l, quarantine: newQuarantine(l)}
	p.units.facts = in.Facts
	if in.HasBaseline {
		p.comparer = newComparer(&p.summary, in)
	}
	return p, nil
}

// OutOfBounds notes the time of an event that the run does not use, because a wrong unit may be the reason.
func (p *PartCheck) OutOfBounds(time int64) { p.units.add(time) }

// AddStudent checks a student's events, and compares them with the student's events in the last accepted dataset. Both must be in
// canonical order, and either may be empty.
func (p *PartCheck) AddStudent(accepted, events []dataplane.Event) error {
	p.skillOf = p.skillOf[:0]
	for k := range events {
		e := &events[k]
		if k > 0 && e.Time < events[k-1].Time {
			return fmt.Errorf("%w: event %d of its part", ErrOrder, p.seen)
		}
		p.seen++
		p.clock.add(&p.limits, e.Time)
		p.units.add(e.Time)
		p.skillOf = append(p.skillOf, p.skills.number(e.Skill))
	}
	s := checkedStudent{events: events, skills: p.skillOf, causes: p.quarantine.causesOf(events)}
	if len(events) > 0 {
		s.hash = studentHash(events[0].Student)
		p.countStudent(&s)
	}
	if p.comparer != nil {
		p.comparer.addStudent(accepted, &s, p.WasExcluded)
	}
	return nil
}

// checkedStudent has a student's events, and what a PartCheck has found out about each.
type checkedStudent struct {
	hash   uint64 // see studentHash
	events []dataplane.Event
	skills []uint32
	causes [][2]cause // of the quarantine, under asOrder and asClock
}

func (p *PartCheck) countStudent(s *checkedStudent) {
	for _, causes := range s.causes {
		if causes[asOrder] != causes[asClock] {
			p.counts[asOrder].addStudent(s, asOrder)
			p.counts[asClock].addStudent(s, asClock)
			return
		}
	}
	p.counts[asEither].addStudent(s, asClock)
}

// Summary ends the check, and returns its result for Check.Merge. The format may change with a feature level, so it must
// not be stored.
func (p *PartCheck) Summary() []byte {
	var c coder
	p.transfer(&c)
	return c.data
}
