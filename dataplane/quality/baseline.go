package quality

import (
	"math/bits"

	"cohort/dataplane"
)

// A Baseline summarizes the last accepted dataset, so that a Check can compare like with like. It is built from the
// dataset's events, is never stored, and serves a single Check.
type Baseline struct {
	limits      limits
	clock       clockCount
	last        int64 // time of the newest event
	skills      names
	students    map[uint64]*knownStudent // by studentHash
	items       map[uint64]knownItem     // by hashText of the item
	varying     int                      // number of items whose skill varies
	sharesItems bool                     // see Input.SharedItems
	bySkill     map[skillLevel]outcomeCount
	reachedBy   map[skillLevel]int // number of students
	byItem      map[itemLevel]outcomeCount
	total       outcomeCount
	unpractised outcomeCount // each student's first answer on each skill
	durations   durations
	repeated    repeatedAnswers

	previous dataplane.Event
	student  *knownStudent  // the student of previous
	position map[uint32]int // index in student.skills, by skill
}

// outcomeCount counts answers, and the correct answers among them.
type outcomeCount struct{ n, right uint32 }

func (t outcomeCount) with(correct bool) outcomeCount {
	t.n++
	if correct {
		t.right++
	}
	return t
}

func (t outcomeCount) rate() float64 { return ratioOf(int64(t.right), int64(t.n)) }

// skillLevel identifies the answers on a skill at one practice level.
type skillLevel struct{ skill, level uint32 }

// itemLevel identifies the answers on an item at one practice level of its skill.
type itemLevel struct {
	item uint64
	skillLevel
}

// practiceLevels is the number of practice levels.
const practiceLevels = 8

// practiceLevel groups the number of a student's earlier answers on a skill: 0, 1, 2 to 3, 4 to 7, and so on.
func practiceLevel(earlier uint32) uint32 { return uint32(min(bits.Len32(earlier), practiceLevels-1)) }

// knownStudent is a student of the baseline.
type knownStudent struct {
	last    int64    // time of the last answer
	answers []uint32 // the low bits of each answerKey
	skills  []skillOutcomes
}

type skillOutcomes struct {
	skill uint32
	outcomeCount
}

// knownItem is an item of the baseline.
type knownItem struct {
	skill       uint32 // its first skill
	students    uint32
	lastStudent *knownStudent
	// varies is true if the item's answers disagree on the skill, as when each unit numbers its items from 1.
	varies bool
}

// NewBaseline returns an empty baseline for a dataset with the given number of events. at is the time of the current
// run, in Unix milliseconds.
func NewBaseline(at, events int64) *Baseline {
	return &Baseline{
		limits:    dateLimits(at),
		students:  map[uint64]*knownStudent{},
		items:     map[uint64]knownItem{},
		bySkill:   map[skillLevel]outcomeCount{},
		reachedBy: map[skillLevel]int{},
		byItem:    map[itemLevel]outcomeCount{},
		repeated:  newRepeatedAnswers(events),
		position:  map[uint32]int{},
	}
}

// Add adds the next event. Events must be grouped by student and in canonical order.
func (b *Baseline) Add(e dataplane.Event) {
	key := answerKey(&e)
	if b.student == nil || e.Student != b.previous.Student {
		b.student = &knownStudent{}
		b.students[studentHash(e.Student)] = b.student
		clear(b.position)
	}
	b.student.last = e.Time
	b.student.answers = append(b.student.answers, uint32(key))
	b.last = max(b.last, e.Time)
	b.clock.add(&b.limits, e.Time)
	b.durations.add(magnitudeOf(e.Elapsed))

	skill := b.skills.number(e.Skill)
	b.countOutcome(&e, skill)
	b.noteItem(&e, skill)
	b.repeated.addAccepted(key, &e, skill)
	b.previous = e
}

func (b *Baseline) countOutcome(e *dataplane.Event, skill uint32) {
	k, ok := b.position[skill]
	if !ok {
		k = len(b.student.skills)
		b.position[skill] = k
		b.unpractised = b.unpractised.with(e.Correct)
		b.student.skills = append(b.student.skills, skillOutcomes{skill: skill})
	}
	own := &b.student.skills[k]
	key := itemLevel{hashText(e.Item), skillLevel{skill, practiceLevel(own.n)}}
	if own.n == 0 || practiceLevel(own.n-1) != key.level {
		b.reachedBy[key.skillLevel]++
	}
	own.outcomeCount = own.with(e.Correct)
	b.total = b.total.with(e.Correct)
	b.byItem[key] = b.byItem[key].with(e.Correct)
	b.bySkill[key.skillLevel] = b.bySkill[key.skillLevel].with(e.Correct)
}

func (b *Baseline) noteItem(e *dataplane.Event, skill uint32) {
	isFurtherSkill := e.Time == b.previous.Time && e.Item == b.previous.Item && e.Student == b.previous.Student
	if e.Item == "" || isFurtherSkill {
		return
	}
	key := hashText(e.Item)
	item, ok := b.items[key]
	if !ok {
		item.skill = skill
	}
	if item.skill != skill && !item.varies {
		item.varies = true
		b.varying++
	}
	if item.lastStudent != b.student {
		item.lastStudent = b.student
		item.students++
	}
	b.items[key] = item
}
