package attempts

import (
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Answer is an attempt as its student's history has it.
type Answer struct {
	wire.StepAttempt
	dataplane.Moment // Time is in Unix microseconds
}

func answerOf(a *wire.Attempt) Answer {
	return Answer{a.Step(), dataplane.Moment{Time: a.Time, Together: a.Together}}
}

// entry is an attempt with its place in the log.
type entry struct {
	Answer
	Seq      uint64
	Corrects uint64 // Seq of the entry that this one replaces; 0: it is an answer of its own
	destination
	progress
}

// destination is the model that an attempt was sent to, and that model's course.
type destination struct{ model, course string }

// progress sums up a student's entries up to and with one.
type progress struct {
	// Disorder is the Seq of the newest entry that does not simply follow the others: an answer that is older than
	// one before, or a correction. 0: there is none, and the order of the log is that of time.
	Disorder    uint64
	Newest      int64  // time of the newest answer; 0: no time can be right
	Corrections uint64 // number of entries that replace another
}

// entryOf returns an attempt as an entry that follows others of its student.
func entryOf(a *wire.Attempt, before progress) entry {
	e := entry{Answer: answerOf(a), Seq: a.Seq, Corrects: a.Corrects, destination: destination{a.Model, a.Course}}
	e.progress = before.after(&e)
	return e
}

// after returns the progress with one more entry.
func (p progress) after(e *entry) progress {
	if e.Corrects != 0 {
		p.Corrections++
	}
	if e.Corrects != 0 || value.Clock(e.Time) && e.Time < p.Newest {
		p.Disorder = e.Seq
	}
	if value.Clock(e.Time) {
		p.Newest = max(p.Newest, e.Time)
	}
	return p
}

// sortTime returns the time by which an entry is sorted. A time that can't be right counts as that of the newest
// answer before, so that the entry stays where it came in.
func (e *entry) sortTime() int64 {
	if value.Clock(e.Time) {
		return e.Time
	}
	return e.Newest
}
