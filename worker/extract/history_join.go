package extract

import (
	"cmp"
	"slices"
	"time"

	"cohort/dataplane"
	"cohort/dataplane/join"
	"cohort/dataplane/table/value"
)

// historyJoiner converts the result of join.Export.Join to the events of a dataset, one student at a time. The events'
// times and orders make the dataset's canonical order equal to the order of the join.
type historyJoiner struct {
	zone   *time.Location
	course string
	add    func(dataplane.Event) error

	matchesRegrades bool         // see join.Export
	marks           attemptMarks // of the log entry that is being read

	lastTime, lastOrder int64 // the highest values in the history file
	isNumbered          bool  // the history file has sequence numbers instead of dates

	logged            int64 // events of the attempt log
	dropped           int64 // exported answers that an attempt has replaced or cancelled
	undecided         int64 // see join.Result.Undecided
	undecidedStudents int64
}

// attemptMarks holds what the join needs to know about a log entry beyond its events. It is kept in Event.Updated, which
// the attempt log does not use.
type attemptMarks int64

const (
	markUntimed attemptMarks = 1 << iota
	markAmends
	// suffixShift is the position of the remaining bits, which hold the length of join.Attempt.Suffix.
	suffixShift = iota
)

// noteAttempt sets j.marks for the events of the next log entry.
func (j *historyJoiner) noteAttempt(a *dataplane.Attempt) {
	j.marks = 0
	if a.Course != j.course {
		j.marks = attemptMarks(len(dataplane.ForeignIDSuffix(a.Course))) << suffixShift
	}
	if a.Untimed {
		j.marks |= markUntimed
	}
	if a.Amends {
		j.marks |= markAmends
	}
}

func (j *historyJoiner) noteExported(e *dataplane.Event) {
	j.lastTime = max(j.lastTime, e.Time)
	j.lastOrder = max(j.lastOrder, e.Order)
}

// lastNumber returns the value of lake.Extraction.LastNumber.
func (j *historyJoiner) lastNumber() *int64 {
	if !j.isNumbered {
		return nil
	}
	return new(j.lastTime)
}

// foldedAttempt is an attempt after its corrections.
type foldedAttempt struct {
	join.Attempt
	events []dataplane.Event // of the newest log entry; one for each skill
	seq    int64             // Seq of the original log entry
}

// foldCorrections returns a student's attempts in order of time and arrival. Event.Order is the Seq of an event's log
// entry, and a later entry with the same ID is a correction. It reorders the events.
func foldCorrections(events []dataplane.Event) (all []foldedAttempt) {
	slices.SortStableFunc(events, func(a, b dataplane.Event) int { return cmp.Compare(a.Order, b.Order) })
	byID := map[string]int{}
	for len(events) > 0 {
		size := 1
		for size < len(events) && events[size].Order == events[0].Order {
			size++
		}
		a := attemptOf(events[:size])
		if k, corrects := byID[events[0].ID]; corrects {
			a.Correction = true
			a.seq = all[k].seq
			all[k] = a
		} else {
			byID[events[0].ID] = len(all)
			all = append(all, a)
		}
		events = events[size:]
	}
	slices.SortStableFunc(all, func(a, b foldedAttempt) int { return cmp.Compare(a.Time, b.Time) })
	return all
}

// attemptOf converts the events of one log entry.
func attemptOf(events []dataplane.Event) foldedAttempt {
	e := &events[0]
	skills := make([]string, len(events))
	for k := range events {
		skills[k] = events[k].Skill
	}
	marks := attemptMarks(e.Updated)
	plain := max(len(e.ID)-int(marks>>suffixShift), 0)
	return foldedAttempt{events: events, seq: e.Order, Attempt: join.Attempt{
		ID: value.ID(e.ID[:plain]), Suffix: e.ID[plain:], Item: e.Item, Skill: dataplane.CombineSkills(skills),
		Correct: e.Correct, Time: e.Time, Untimed: marks&markUntimed != 0, Correction: marks&markAmends != 0,
	}}
}

// joinStudent adds the events of one student's joined history.
func (j *historyJoiner) joinStudent(exported, logged []dataplane.Event) error {
	folded := foldCorrections(logged)
	attempts := make([]join.Attempt, len(folded))
	for k := range folded {
		attempts[k] = folded[k].Attempt
	}
	joined := join.Export{Rows: exported, Zone: j.zone, MatchesRegrades: j.matchesRegrades}.Join(attempts)
	j.dropped += int64(joined.Dropped)
	if joined.Undecided > 0 {
		j.undecided += int64(joined.Undecided)
		j.undecidedStudents++
	}
	keptIDs := map[string]bool{}
	for _, step := range joined.Steps {
		if step.Row != join.None {
			keptIDs[exported[step.Row].ID] = true
		}
	}
	for _, step := range joined.Steps {
		if step.Attempt == join.None {
			if err := j.add(exported[step.Row]); err != nil {
				return err
			}
			continue
		}
		a := &folded[step.Attempt]
		e := j.eventOf(a, keptIDs)
		if row := joined.Replaced[step.Attempt]; row != join.None {
			e = join.Replace(&exported[row], e, step.Row != join.None)
		}
		if err := j.addSkills(e, a); err != nil {
			return err
		}
	}
	return nil
}

// eventOf returns an attempt's event in the place that its own time gives it.
func (j *historyJoiner) eventOf(a *foldedAttempt, keptIDs map[string]bool) dataplane.Event {
	e := a.events[0]
	e.Updated = 0
	e.ID = a.StoredID(keptIDs[a.StoredID(false)])
	e.Order = j.lastOrder + a.seq // after the exported answers with the same time
	if j.isNumbered {
		e.Time = join.NumberAfter(j.lastTime, e.Time)
	}
	return e
}

// addSkills adds a copy of an event for each skill of an attempt.
func (j *historyJoiner) addSkills(e dataplane.Event, a *foldedAttempt) error {
	for k := range a.events {
		e.Skill = a.events[k].Skill
		if err := j.add(e); err != nil {
			return err
		}
	}
	return nil
}
