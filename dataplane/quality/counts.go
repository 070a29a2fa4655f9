package quality

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"cohort/dataplane"
	"cohort/dataplane/lake"
)

// eventCounts counts events under one assumption about their times: asOrder or asClock.
type eventCounts struct {
	limits limits
	causes [numCauses]int64 // number of events by cause of quarantine; causes[causeNone] counts the kept events
	// events is the number of kept events. Except for latestSkewed, the fields below cover only kept events.
	events       int64
	right        int64
	students     int64
	first        int64              // earliest time
	last         int64              // latest time
	latestSkewed int64              // latest time of the events that were quarantined as later than the run
	empty        [numOptional]int64 // number of events that lack each optional field
	skills       []skillCount       // by skill number
	answers      lake.Timeline
	whole        sampler
	recent       *sampler // nil if times only give an order
}

type skillCount struct{ events, right int64 }

// Optional fields, whose values may be empty in an event.
const (
	optItem = iota
	optID
	optElapsed
	numOptional
)

// newEventCounts returns empty counts, whose samples have up to the given number of students.
func newEventCounts(l limits, clock bool, sampleSize int) *eventCounts {
	t := &eventCounts{limits: l, whole: sampler{size: sampleSize}}
	if clock {
		t.recent = &sampler{size: sampleSize}
	}
	return t
}

// addStudent counts a student's events, with their causes of quarantine under asOrder or asClock.
func (t *eventCounts) addStudent(s *checkedStudent, way int) {
	hasKept := false
	for k := range s.events {
		e := &s.events[k]
		c := s.causes[k][way]
		t.causes[c]++
		if c == causeSkew || c == causeLate {
			t.latestSkewed = max(t.latestSkewed, e.Time)
		}
		if c != causeNone {
			continue
		}
		if !hasKept {
			hasKept = true
			t.beginStudent(s.hash)
		}
		t.count(e, s.skills[k])
		t.answers.AddFrom(s.events, k)
		t.whole.add(wholeDay, s.skills[k], e.Correct)
		if t.recent != nil && e.Time > t.limits.at-recentDays*day {
			t.recent.add(int32(max(0, (t.limits.at-e.Time)/day)), s.skills[k], e.Correct)
		}
	}
}

// beginStudent counts a new student, and starts that student in both samplers.
func (t *eventCounts) beginStudent(h uint64) {
	t.students++
	t.whole.beginStudent(h)
	if t.recent != nil {
		t.recent.beginStudent(h)
	}
}

// count counts an event that is kept.
func (t *eventCounts) count(e *dataplane.Event, skill uint32) {
	if t.events == 0 || e.Time < t.first {
		t.first = e.Time
	}
	if t.events == 0 || e.Time > t.last {
		t.last = e.Time
	}
	t.events++
	right := oneIf(e.Correct)
	t.right += right
	ofSkill := elementOf(&t.skills, skill)
	ofSkill.events++
	ofSkill.right += right
	t.empty[optItem] += oneIf(e.Item == "")
	t.empty[optID] += oneIf(e.ID == "")
	t.empty[optElapsed] += oneIf(e.Elapsed == 0)
}

// merge adds the counts of other students. skills maps their skill numbers to those of t.
func (t *eventCounts) merge(o *eventCounts, skills []uint32) {
	for c, n := range o.causes {
		t.causes[c] += n
	}
	t.latestSkewed = max(t.latestSkewed, o.latestSkewed)
	if o.events == 0 {
		return
	}
	if t.events == 0 {
		t.first, t.last = o.first, o.last
	}
	t.first = min(t.first, o.first)
	t.last = max(t.last, o.last)
	t.events += o.events
	t.right += o.right
	t.students += o.students
	for k, n := range o.empty {
		t.empty[k] += n
	}
	for skill, n := range o.skills {
		own := elementOf(&t.skills, skills[skill])
		own.events += n.events
		own.right += n.right
	}
	t.answers.AddCounts(o.answers.Counts)
	t.whole.merge(&o.whole, skills)
	if t.recent != nil {
		t.recent.merge(o.recent, skills)
	}
}

// quarantined returns the number of quarantined events by cause.
func (t *eventCounts) quarantined() []Quarantined {
	all := []Quarantined{}
	for c := causeNone + 1; c < numCauses; c++ {
		if n := t.causes[c]; n > 0 {
			all = append(all, Quarantined{c.String(), n})
		}
	}
	return all
}

// sum returns the number of events with one of the causes.
func (t *eventCounts) sum(causes ...cause) (n int64) {
	for _, c := range causes {
		n += t.causes[c]
	}
	return n
}

// studentHash returns the hash that decides whether a student is sampled. It depends only on the ID, so every dataset
// samples the same students. It is independent of dataplane.StudentShard.
func studentHash(student string) uint64 {
	sum := sha256.Sum256([]byte(student))
	return binary.LittleEndian.Uint64(sum[8:16])
}

// profile returns the profile of the events. texts has the names of the skills by number.
func (t *eventCounts) profile(at int64, clock bool, texts []string) *Profile {
	p := &Profile{
		Version: profileVersion, At: at, Clock: clock, First: t.first, Last: t.last,
		Events: t.events, Students: t.students, Right: t.right, Skills: []Skill{},
	}
	var order []uint32
	for k, n := range t.skills {
		if n.events > 0 {
			order = append(order, uint32(k))
		}
	}
	slices.SortFunc(order, func(a, b uint32) int { return dataplane.Shortlex(texts[a], texts[b]) })
	to := make([]uint32, len(t.skills))
	for k, s := range order {
		to[s] = uint32(k)
		p.Skills = append(p.Skills, Skill{texts[s], t.skills[s].events, t.skills[s].right})
	}
	p.Whole = t.whole.sample(to)
	if t.recent != nil {
		p.Recent = t.recent.sample(to)
	}
	return p
}

// renumberCells replaces each skill number k with to[k], and sorts the cells again.
func renumberCells(cells []cell, to []uint32) []cell {
	for k := range cells {
		cells[k].skill = to[cells[k].skill]
	}
	slices.SortFunc(cells, func(a, b cell) int {
		return cmp.Or(cmp.Compare(a.day, b.day), cmp.Compare(a.skill, b.skill))
	})
	return cells
}
