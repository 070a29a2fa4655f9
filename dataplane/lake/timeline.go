package lake

import (
	"cmp"
	"strings"

	"cohort/dataplane"
)

// Timeline reads events in canonical order, and counts where the order of a student's answers, or
// their number, is uncertain.
type Timeline struct {
	Counts

	last          dataplane.Event      // the event before
	hasLast       bool                 // last is set
	lastUnordered bool                 // the answer of last is counted as unordered
	lastLoose     bool                 // last is counted as loose
	seen          map[eventValues]bool // events of the same student and time; filled from the second one on
}

// Counts has the counts of a Timeline.
type Counts struct {
	Answers   int64
	Right     int64 // answers that are correct
	Unordered int64 // answers for which nothing says whether they came before or after another one
	Together  int64 // answers that count as given together with the one before, only because they have the same time
	// Alike counts events that equal an earlier one of the student at the same time, if they have
	// neither id nor item. They may be a record that was sent twice, or two answers.
	Alike int64
	// Loose counts events without id and item that share their time with another such event. They
	// may be one answer under several skills.
	Loose int64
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
	together, isNext := t.hasLast && t.last.Time == e.Time && t.last.Student == e.Student, true
	if !together {
		if t.lastLoose = false; t.seen == nil || len(t.seen) > 0 {
			t.seen = dataplane.Emptied(t.seen)
		}
	} else if key, known := e.AnswerKey(); known {
		lastKey, _ := t.last.AnswerKey()
		isNext = key != lastKey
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
			t.Unordered++ // the answer before
		}
		t.lastUnordered = tied
	}
	t.last, t.hasLast = *e, true
}

// addStudent is Add for all events of a student. An event that shares its time with no other event needs no comparison.
func (t *Timeline) addStudent(rows []arrivedEvent) {
	for k := range rows {
		if e := &rows[k].Event; k > 0 && rows[k-1].Time == e.Time || k+1 < len(rows) && rows[k+1].Time == e.Time {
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

// compareSimultaneous compares an event without id and item with the earlier ones of the same
// student and time.
func (t *Timeline) compareSimultaneous(e *dataplane.Event) {
	if _, known := t.last.AnswerKey(); !known {
		t.seen[valuesOf(&t.last)] = true
		if !t.lastLoose {
			t.Loose++ // the event before
		}
		t.Loose++
		t.lastLoose = true
	}
	if t.seen[valuesOf(e)] {
		t.Alike++
	}
}

// Record identifies a record among those of a student: by answer and skill. Two events with the
// same Record repeat each other.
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

// recordMerger finds events that record the same answer and skill of a student again, and has all of them say what the
// newest one does: an answer is corrected by sending it again.
type recordMerger struct {
	*Found
	once      bool // only the first of them remains
	unchanged bool // each says what it says: in datasets that were begun below feature level 10

	sole    soleFilter
	kept    []arrivedEvent
	places  map[Record]int // of the student's records in kept
	repeats [][2]int       // places of a record and of one that repeats it, if both remain
}

// merge returns the events of a student, which are in canonical order. The result uses the memory of rows.
func (m *recordMerger) merge(rows []arrivedEvent) []arrivedEvent {
	if m.unchanged && !m.once {
		return rows
	}
	if m.sole.fill(len(rows), func(k int) *dataplane.Event { return &rows[k].Event }); m.sole.all {
		return rows
	}
	m.kept, m.repeats, m.places = rows[:0], m.repeats[:0], dataplane.Emptied(m.places)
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
	if !m.unchanged { // records that remain beside the first one get what that one says now
		for _, r := range m.repeats {
			m.kept[r[1]].takeOutcome(&m.kept[r[0]])
		}
	}
	return m.kept
}

func (m *recordMerger) add(e arrivedEvent) {
	r, ok := RecordOf(&e.Event)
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
		if m.Repeated++; m.Repeated == 1 {
			m.Repeat = e.Event
			m.Repeat.ID, m.Repeat.Together = strings.Clone(e.ID), strings.Clone(e.Together) // they are parts of a whole bucket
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

// takeOutcome has the event say what another record of the same answer says.
func (e *arrivedEvent) takeOutcome(other *arrivedEvent) {
	e.Correct, e.Elapsed, e.Updated, e.arrival = other.Correct, other.Elapsed, other.Updated, other.arrival
}
