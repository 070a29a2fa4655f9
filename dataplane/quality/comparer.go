package quality

import (
	"cmp"
	"slices"

	"cohort/dataplane"
)

// comparer compares each student of a part with the same student in the last accepted dataset.
type comparer struct {
	*summary
	limits limits
	stride uint64 // one in this many accepted answers is sampled

	// These fields describe the current student.
	accepted acceptedStudent
	kept     []keptEvent
	sampled  map[uint64]repeatedAnswer // by answerKey
	sorted   []uint32                  // the low bits of the accepted keys, if a search has needed them
	// The student's numbers of answers by skill: in the new dataset so far, and in the baseline and after it.
	seen, continued skillTable
	unmatched       map[copyKey]int // see countSurplus
}

// keptEvent is an event of the new dataset that is not quarantined.
type keptEvent struct {
	index     int    // in checkedStudent.events
	item, key uint64 // see hashText and answerKey
	isNew     bool   // the accepted dataset lacks its answer
}

func newComparer(s *summary, in PartInput) *comparer {
	if in.Facts != nil {
		s.assumes = assumptionOf(in.Facts.IsDated)
	}
	s.copies.isCounted = in.CountsCopies
	return &comparer{summary: s, limits: s.baseline.limits, stride: uint64(in.BaselineEvents/maxRepeated + 1)}
}

func (c *comparer) addStudent(accepted []dataplane.Event, s *checkedStudent, wasExcluded func(*dataplane.Event) bool) {
	c.assume(accepted)
	c.assume(s.events)
	c.findKept(s)
	if wasExcluded != nil {
		accepted = c.withRestored(accepted, s, wasExcluded)
	}
	c.baseline.addStudent(&c.accepted, accepted, &c.skills)
	c.matchRepeated(s)
	if c.copies.isCounted {
		c.countCopies(s)
	}
	if len(c.kept) > 0 && c.increment.wants(s.hash) {
		c.sampleNewAnswers(s)
	}
}

// assume decides from the part's first event whether the accepted times are dates.
func (c *comparer) assume(events []dataplane.Event) {
	if c.assumes == assumesNothing && len(events) > 0 {
		c.assumes = assumptionOf(c.limits.isDate(events[0].Time))
	}
}

func (c *comparer) findKept(s *checkedStudent) {
	c.kept = c.kept[:0]
	if len(s.events) == 0 {
		return
	}
	way := asOrder
	if c.assumes == assumesDates {
		way = asClock
	}
	student := hashText(s.events[0].Student)
	for k := range s.events {
		if e := &s.events[k]; s.causes[k][way] == causeNone {
			item := hashText(e.Item)
			c.kept = append(c.kept, keptEvent{index: k, item: item, key: answerKey(student, e.Time, item), isNew: true})
		}
	}
}

// withRestored returns the student's accepted events and the restored events, in order of time. It omits quarantined events, which
// no run would have accepted.
func (c *comparer) withRestored(accepted []dataplane.Event, s *checkedStudent, wasExcluded func(*dataplane.Event) bool) []dataplane.Event {
	all := slices.Clip(accepted)
	for _, kept := range c.kept {
		if e := &s.events[kept.index]; wasExcluded(e) {
			all = append(all, *e)
		}
	}
	if len(all) > len(accepted) {
		slices.SortStableFunc(all, func(a, b dataplane.Event) int { return cmp.Compare(a.Time, b.Time) })
	}
	return all
}

// matchRepeated looks for a sample of the student's accepted answers in the new dataset.
func (c *comparer) matchRepeated(s *checkedStudent) {
	c.sampled = dataplane.Emptied(c.sampled)
	for k, key := range c.accepted.keys {
		if e := &c.accepted.events[k]; key%c.stride == 0 {
			c.sampled[key] = repeatedAnswer{time: e.Time, skill: c.accepted.skills[k], correct: e.Correct, magnitude: magnitudeOf(e.Elapsed)}
		}
	}
	if len(c.sampled) == 0 {
		return
	}
	for _, kept := range c.kept {
		if a, ok := c.sampled[kept.key]; ok {
			c.sampled[kept.key] = a.matchedWith(&s.events[kept.index], s.skills[kept.index])
		}
	}
	for _, a := range c.sampled {
		c.repeated.add(a)
	}
}

// sampleNewAnswers adds the student to the increment, if the student has answers that the accepted dataset lacks.
func (c *comparer) sampleNewAnswers(s *checkedStudent) {
	first := &s.events[c.kept[0].index]
	hasGainedDates := c.assumes != assumesDates && c.limits.isDate(first.Time) // the whole history would seem to follow itself
	isKnown := len(c.accepted.events) > 0 && !hasGainedDates
	if isKnown && !c.markNew() {
		return
	}
	active := &activeStudent{hash: s.hash, isKnown: isKnown}
	c.seen.reset()
	c.continued.reset()
	if isKnown {
		active.practice = slices.Clone(c.accepted.practice)
	}
	for _, own := range active.practice {
		*c.continued.at(own.skill) = own.n
	}
	for _, kept := range c.kept {
		e := &s.events[kept.index]
		skill := s.skills[kept.index]
		earlier := c.countPractice(e, skill, isKnown)
		if kept.isNew && len(active.answers) < maxNewAnswers {
			key := itemLevel{kept.item, skillLevel{skill, practiceLevel(earlier)}}
			active.answers = append(active.answers, newAnswer{itemLevel: key, time: e.Time, correct: e.Correct, magnitude: magnitudeOf(e.Elapsed)})
		}
	}
	c.increment.add(active)
}

// markNew sets keptEvent.isNew, and reports whether any event is new. Answers are equal if the low 32 bits of their keys are.
func (c *comparer) markNew() (hasNew bool) {
	keys := c.accepted.keys
	c.sorted = c.sorted[:0]
	for k := range c.kept {
		kept := &c.kept[k]
		isInPlace := k < len(keys) && keys[k] == kept.key // as it is if the history has only grown
		kept.isNew = !isInPlace && !c.isAccepted(kept.key)
		hasNew = hasNew || kept.isNew
	}
	return hasNew
}

func (c *comparer) isAccepted(key uint64) bool {
	if len(c.sorted) == 0 {
		for _, accepted := range c.accepted.keys {
			c.sorted = append(c.sorted, uint32(accepted))
		}
		slices.Sort(c.sorted)
	}
	_, found := slices.BinarySearch(c.sorted, uint32(key))
	return found
}

// countPractice counts an answer, and returns the student's number of earlier answers on its skill. After the last
// accepted answer, it continues the baseline's count, because a sliding window may have dropped those answers.
func (c *comparer) countPractice(e *dataplane.Event, skill uint32, isKnown bool) uint32 {
	counts := &c.seen
	if accepted := c.accepted.events; isKnown && e.Time > accepted[len(accepted)-1].Time {
		counts = &c.continued
	}
	count := counts.at(skill)
	*count++
	return *count - 1
}
