package quality

import (
	"errors"
	"maps"
	"math/bits"
	"slices"
)

// asEither indexes the counts of the students whose events are quarantined alike under asOrder and asClock.
const asEither = 2

// summary has all that a check knows about some students. The summaries of a dataset's parts merge exactly.
type summary struct {
	seen   int64 // number of events
	skills names
	clock  clockCount
	units  *timeUnits
	// Whether event times are real dates is known only after the last event. A student for whom that matters is counted under both
	// asOrder and asClock.
	counts [3]*eventCounts

	// These fields are empty without a baseline.
	baseline  *Baseline
	assumes   assumption
	repeated  repeatedAnswers
	increment increment
	copies    copyCounts
}

// assumption says how a comparison has treated the accepted times.
type assumption uint8

const (
	assumesNothing assumption = iota // it has had no events
	assumesOrder
	assumesDates
)

func assumptionOf(isDated bool) assumption {
	if isDated {
		return assumesDates
	}
	return assumesOrder
}

// newSummary returns an empty summary for one of the given number of parts.
func newSummary(l limits, parts int) summary {
	s := summary{units: newTimeUnits(l), baseline: newBaseline(l), increment: increment{size: sampleShare(maxNewStudents, parts)}}
	for as := range s.counts {
		s.counts[as] = newEventCounts(l, as != asOrder, sampleShare(maxSample, parts))
	}
	return s
}

// sampleShare returns how many students each part must sample, so that the parts' samples contain the students with the smallest
// hashes. Hashes are independent of parts, so the probability that a part has more of these students is below 10⁻³⁰.
func sampleShare(size, parts int) int {
	const margin = 64
	return min(size, 2*size/max(parts, 1)+margin)
}

// merge adds the summary of the next part.
func (s *summary) merge(o *summary) {
	skills := make([]uint32, len(o.skills.texts))
	for k, name := range o.skills.texts {
		skills[k] = s.skills.number(name)
	}
	s.seen += o.seen
	s.clock.merge(o.clock)
	s.units.merge(o.units)
	for as := range s.counts {
		s.counts[as].merge(o.counts[as], skills)
	}
	s.baseline.merge(o.baseline, skills)
	s.repeated.merge(&o.repeated)
	s.increment.merge(&o.increment, skills)
	s.copies.added += o.copies.added
	s.copies.copied += o.copies.copied
	s.copies.late += o.copies.late
}

// errSummary means that a summary is truncated, or was made by another release.
var errSummary = errors.New("the summary of a part is invalid")

// decodeSummary reverses PartCheck.Summary.
func decodeSummary(l limits, data []byte, hasCopies bool) (*summary, error) {
	s := newSummary(l, 1)
	s.copies.isCounted = hasCopies
	c := coder{data: data, isReading: true}
	s.transfer(&c)
	if c.hasFailed || len(c.data) > 0 {
		return nil, errSummary
	}
	return &s, nil
}

func (s *summary) transfer(c *coder) {
	transferList(c, &s.skills.texts, c.transferText)
	c.skills = len(s.skills.texts)
	transfer(c, &s.seen)
	s.clock.transfer(c)
	transfer(c, &s.units.lastScaled)
	transferCounts(c, s.units.dated)
	transferCounts(c, s.units.scaled)
	for _, counts := range s.counts {
		counts.transfer(c)
	}
	s.baseline.transfer(c)
	transfer(c, &s.assumes)
	r := &s.repeated
	transfer(c, &r.found, &r.regraded, &r.retagged, &r.retimed)
	transferList(c, &r.missingTimes, func(time *int64) { transfer(c, time) })
	transferList(c, &s.increment.students, func(student **activeStudent) {
		if c.isReading {
			*student = &activeStudent{}
		}
		(*student).transfer(c)
	})
	if s.copies.isCounted {
		transfer(c, &s.copies.added, &s.copies.copied, &s.copies.late)
	}
}

func transferCounts(c *coder, counts map[int64]int64) {
	keys := slices.Sorted(maps.Keys(counts))
	transferList(c, &keys, func(key *int64) {
		transfer(c, key)
		n := counts[*key]
		transfer(c, &n)
		counts[*key] = n
	})
}

func (c *clockCount) transfer(to *coder) { transfer(to, &c.all, &c.within, &c.milli, &c.kilo) }

func (t *outcomeCount) transfer(c *coder) { transfer(c, &t.n, &t.right) }

func (t *eventCounts) transfer(c *coder) {
	for k := range t.causes {
		transfer(c, &t.causes[k])
	}
	for k := range t.empty {
		transfer(c, &t.empty[k])
	}
	transfer(c, &t.events, &t.right, &t.students, &t.first, &t.last, &t.latestSkewed)
	transferList(c, &t.skills, func(n *skillCount) { transfer(c, &n.events, &n.right) })
	c.require(len(t.skills) <= c.skills)
	a := &t.answers
	transfer(c, &a.Answers, &a.Right, &a.Unordered, &a.Together, &a.Alike, &a.Loose, &a.Contradicting)
	allSkills := c.skills
	c.skills = len(t.skills) // the samples have only skills that are counted
	t.whole.transfer(c)
	if t.recent != nil {
		t.recent.transfer(c)
	}
	c.skills = allSkills
}

func (s *sampler) transfer(c *coder) {
	s.endStudent()
	s.trim()
	transfer(c, &s.of)
	transferList(c, &s.kept, func(v *student) {
		transfer(c, &v.hash)
		transferList(c, &v.cells, func(cell *cell) {
			transfer(c, &cell.day)
			c.transferSkill(&cell.skill)
			transfer(c, &cell.n, &cell.right)
		})
	})
}

func (b *Baseline) transfer(c *coder) {
	b.clock.transfer(c)
	transfer(c, &b.last, &b.durations.n, &b.durations.sum)
	b.unpractised.transfer(c)
	transferList(c, &b.reachedBy, func(students *[practiceLevels]uint32) {
		for level := range students {
			transfer(c, &students[level])
		}
	})
	c.require(len(b.reachedBy) <= c.skills)
	transferList(c, &b.items, func(item *knownItem) {
		transfer(c, &item.hash)
		c.transferSkill(&item.skill)
		transfer(c, &item.students)
		c.transferBool(&item.varies)
	})
	transferList(c, &b.pairs, func(pair *itemOutcomes) {
		transfer(c, &pair.item)
		c.require(int(pair.item) < len(b.items))
		c.transferSkill(&pair.skill)
		pair.transferLevels(c)
	})
}

// transferLevels transfers only the practice levels that have answers, which are few for most items of one part.
func (o *itemOutcomes) transferLevels(c *coder) {
	var answered uint8 // a bit for each level
	for level, outcomes := range o.byLevel {
		answered |= uint8(oneIf(outcomes.n > 0)) << level
	}
	transfer(c, &answered)
	for ; answered != 0; answered &= answered - 1 {
		o.byLevel[bits.TrailingZeros8(answered)].transfer(c)
	}
}

func (s *activeStudent) transfer(c *coder) {
	transfer(c, &s.hash)
	c.transferBool(&s.isKnown)
	transferList(c, &s.practice, func(own *skillOutcomes) {
		c.transferSkill(&own.skill)
		own.transfer(c)
	})
	transferList(c, &s.answers, func(a *newAnswer) {
		transfer(c, &a.item)
		c.transferSkill(&a.skill)
		transfer(c, &a.level)
		c.require(a.level < practiceLevels)
		transfer(c, &a.time)
		transfer(c, &a.magnitude)
		c.transferBool(&a.correct)
	})
}
