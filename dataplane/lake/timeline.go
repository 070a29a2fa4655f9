package lake

import (
	"cmp"
	"strings"

	"cohort/dataplane"
	"cohort/dataplane/decision"
)

// Timeline counts the answers in a stream of events in canonical order. It also counts the cases in which the order or
// the number of a student's answers is uncertain; see Counts.
type Timeline struct {
	Counts

	last          dataplane.Event      // the previous event
	hasLast       bool                 // false before the first event
	lastUnordered bool                 // the previous event's answer is already counted in Unordered
	lastLoose     bool                 // the previous event is already counted in Loose
	seen          map[eventValues]bool // for counting Alike: the student's earlier events at the current time that have no ID or item
}

// Counts has the counts of a Timeline.
type Counts struct {
	Answers   int64
	Right     int64 // answers that are correct
	Unordered int64 // answers whose order relative to another answer is unknown
	Together  int64 // answers treated as given with the previous answer because the times are equal, without submission IDs
	// Alike counts events that have no ID or item, and that equal an earlier event of the student at the same time.
	// Each may be a duplicate record or a second answer.
	Alike int64
	// Loose counts events that have no ID or item, and that share their time with another such event. They may be one
	// answer with several skills.
	Loose int64
	// Contradicting counts events that belong to the answer of the previous event, but have another skill and another outcome.
	Contradicting int64
}

// AddCounts adds the counts of other students.
func (c *Counts) AddCounts(o Counts) {
	c.Answers += o.Answers
	c.Right += o.Right
	c.Unordered += o.Unordered
	c.Together += o.Together
	c.Alike += o.Alike
	c.Loose += o.Loose
	c.Contradicting += o.Contradicting
}

// eventValues has the fields in which two events have to agree to be counted in Alike.
type eventValues struct {
	skill   string
	correct bool
	elapsed int64
}

func valuesOf(e *dataplane.Event) eventValues { return eventValues{e.Skill, e.Correct, e.Elapsed} }

// Add counts the next event. Events must come in canonical order.
func (t *Timeline) Add(e *dataplane.Event) {
	together := t.hasLast && t.last.Time == e.Time && t.last.Student == e.Student
	isNext := true
	if !together {
		t.lastLoose = false
		if t.seen == nil || len(t.seen) > 0 {
			t.seen = dataplane.Emptied(t.seen)
		}
	} else if key, known := e.AnswerKey(); known {
		lastKey, _ := t.last.AnswerKey()
		isNext = key != lastKey
		if !isNext && e.Correct != t.last.Correct && e.Skill != t.last.Skill {
			t.Contradicting++
		}
	} else {
		t.compareSimultaneous(e)
	}
	if isNext {
		t.countAnswer(e)
		if together && (e.Together == "" || t.last.Together == "") {
			t.Together++
		}
		tied := together && t.last.Order == e.Order && t.last.ID == e.ID && t.last.Rank == e.Rank
		if tied {
			t.Unordered++
		}
		if tied && !t.lastUnordered {
			t.Unordered++ // also count the previous answer
		}
		t.lastUnordered = tied
	}
	t.last = *e
	t.hasLast = true
}

// AddFrom is like Add for event k of a student's events, but is faster if no other event has the same time.
func (t *Timeline) AddFrom(events []dataplane.Event, k int) {
	e := &events[k]
	if (k > 0 && events[k-1].Time == e.Time) || (k+1 < len(events) && events[k+1].Time == e.Time) {
		t.Add(e)
	} else {
		t.countAnswer(e)
	}
}

// addStudent is equivalent to calling Add for each of a student's events, but skips the comparisons for an event whose
// time is unique.
func (t *Timeline) addStudent(rows []arrivedEvent) {
	for k := range rows {
		if e := &rows[k].Event; (k > 0 && rows[k-1].Time == e.Time) || (k+1 < len(rows) && rows[k+1].Time == e.Time) {
			t.Add(e)
		} else {
			t.countAnswer(e)
		}
	}
}

func (t *Timeline) countAnswer(e *dataplane.Event) {
	t.Answers++
	t.Right += int64(boolToBit(e.Correct))
}

// compareSimultaneous updates Loose and Alike for an event that has no ID or item, by comparing it with the student's
// earlier events at the same time.
func (t *Timeline) compareSimultaneous(e *dataplane.Event) {
	if _, known := t.last.AnswerKey(); !known {
		t.seen[valuesOf(&t.last)] = true
		if !t.lastLoose {
			t.Loose++ // also count the previous event
		}
		t.Loose++
		t.lastLoose = true
	}
	if t.seen[valuesOf(e)] {
		t.Alike++
	}
}

// Record identifies one of a student's records by answer and skill. Two events with the same Record are duplicates.
type Record struct {
	dataplane.AnswerKey
	Skill string
}

// RecordOf returns the Record of an event. ok is false if the event cannot be identified, because
// it has neither id nor item.
func RecordOf(e *dataplane.Event) (r Record, ok bool) {
	r.AnswerKey, ok = e.AnswerKey()
	r.Skill = e.Skill
	return r, ok
}

// recordMerger finds a student's events that repeat an answer and skill, and gives all of them the outcome of the
// newest. This lets a source correct an answer by sending it again.
type recordMerger struct {
	*Found
	once      bool // keep only the first record
	unchanged bool // do not correct outcomes; see Events.Uncorrected
	files     []stampedFile

	sole    soleFilter
	updates []int64 // the sorted values of Event.Updated; see keepNewestRevisions
	kept    []arrivedEvent
	places  map[Record]int // index in kept of each of the student's records
	repeats [][2]int       // pairs of indices in kept: a first record and a duplicate of it; empty if once is set
}

// merge merges the duplicates among a student's events, which must be in canonical order. The result reuses the memory
// of rows.
func (m *recordMerger) merge(rows []arrivedEvent) []arrivedEvent {
	if m.unchanged && !m.once {
		return rows
	}
	m.sole.fill(len(rows), func(k int) *dataplane.Event { return &rows[k].Event })
	if m.sole.all {
		return rows
	}
	m.kept = rows[:0]
	m.repeats = m.repeats[:0]
	m.places = dataplane.Emptied(m.places)
	for k := range rows {
		switch {
		case !m.sole.isSole(k):
			m.add(rows[k])
		case len(m.kept) == k:
			m.kept = rows[:k+1]
		default:
			m.kept = append(m.kept, rows[k])
		}
	}
	if !m.unchanged { // copy each first record's final outcome to its kept duplicates
		for _, r := range m.repeats {
			m.kept[r[1]].takeOutcome(&m.kept[r[0]])
		}
	}
	return m.kept
}

func (m *recordMerger) add(e arrivedEvent) {
	r, ok := RecordOf(&e.Event)
	ok = ok && e.State == decision.Visible
	at, repeats := m.places[r]
	if !ok || !repeats {
		if ok {
			m.places[r] = len(m.kept)
		}
		m.kept = append(m.kept, e)
		return
	}
	first := &m.kept[at]
	if m.once {
		m.Repeated++
		if m.Repeated == 1 {
			m.Repeat = e.Event
			// Clone, because substrings would keep the whole bucket in memory.
			m.Repeat.ID = strings.Clone(e.ID)
			m.Repeat.Together = strings.Clone(e.Together)
			m.Repeat.Groups = strings.Clone(e.Groups)
		}
	} else {
		m.repeats = append(m.repeats, [2]int{at, len(m.kept)})
		m.kept = append(m.kept, e)
		first = &m.kept[at]
	}
	if m.unchanged {
		return
	}
	if first.Correct != e.Correct {
		m.Corrected++
	}
	if cmp.Or(cmp.Compare(e.Updated, first.Updated), cmp.Compare(e.arrival, first.arrival)) > 0 {
		first.takeOutcome(&e)
	}
}

// takeOutcome copies the outcome of another record of the same answer to e.
func (e *arrivedEvent) takeOutcome(other *arrivedEvent) {
	e.Correct = other.Correct
	e.Elapsed = other.Elapsed
	e.Options = other.Options
	e.FirstTry = other.FirstTry
	e.Updated = other.Updated
	e.arrival = other.arrival
}
