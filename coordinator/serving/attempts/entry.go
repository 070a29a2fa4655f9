package attempts

import (
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/table/value"
)

// Answer is an attempt as it appears in a student's history. In a Recorded, its Skill is the model's input; see Scope.InputSkill.
type Answer struct {
	wire.StepAttempt
	dataplane.Moment // Time is in Unix microseconds

	ID       string         // the attempt's ID; empty in training data
	Skills   wire.SkillList // empty unless the answer has several skills
	Options  uint8          // see wire.AttemptRequest
	FirstTry bool           // see wire.AttemptRequest
	// Again is true for a further skill of the previous answer, in training data with multi_skill "repeat". Only the model
	// reads such an entry.
	Again bool
}

func answerOf(a *wire.Attempt) Answer {
	return Answer{
		StepAttempt: a.Step(),
		Moment:      dataplane.Moment{Time: a.Time, Together: a.Together},
		ID:          a.ID,
		Skills:      a.Skills,
		Options:     a.Options,
		FirstTry:    a.FirstTry,
	}
}

// entry is an attempt with its sequence number in the log.
type entry struct {
	Answer
	Seq      uint64
	Corrects uint64 // Seq of the entry that this entry corrects; 0 if it is not a correction
	destination
	progress
	marks marks
}

// marks holds the flags of a wire.Attempt and its number of options. The index stores these bits.
type marks uint64

const (
	markUntimed marks = 1 << iota
	markAmends
	markFirstTry
	markSkillList
	// optionsShift is the position of the eight bits that hold the number of options.
	optionsShift = iota
)

func marksOf(a *wire.Attempt) (m marks) {
	if a.Untimed {
		m |= markUntimed
	}
	if a.Amends {
		m |= markAmends
	}
	if a.FirstTry {
		m |= markFirstTry
	}
	if a.Skills != "" {
		m |= markSkillList
	}
	return m | marks(a.Options)<<optionsShift
}

// setMarks sets e.marks, and the fields of the answer that the marks hold.
func (e *entry) setMarks(m marks) {
	e.marks = m
	e.FirstTry = m&markFirstTry != 0
	e.Options = uint8(m >> optionsShift)
}

// destination is the model that an attempt was sent to, and that model's course.
type destination struct{ model, course string }

// progress summarises a student's entries up to and including a given entry.
type progress struct {
	// Disorder is the Seq of the newest out-of-order entry, which is either a correction or an answer that is older
	// than an earlier entry. It is 0 if the log order equals the time order.
	Disorder    uint64
	Newest      int64  // time of the newest answer; 0 if no answer has a plausible time
	Corrections uint64 // number of corrections
}

// entryOf converts an attempt to an entry. before is the progress of the student's earlier entries.
func entryOf(a *wire.Attempt, before progress) entry {
	e := entry{
		Answer:      answerOf(a),
		Seq:         a.Seq,
		Corrects:    a.Corrects,
		destination: destination{model: a.Model, course: a.Course},
		marks:       marksOf(a),
	}
	e.progress = before.after(&e)
	return e
}

// after returns the progress after entry e has been appended.
func (p progress) after(e *entry) progress {
	isCorrection := e.Corrects != 0
	hasPlausibleTime := value.IsPlausibleDate(e.Time)
	isLate := hasPlausibleTime && e.Time < p.Newest
	if isCorrection {
		p.Corrections++
	}
	if isCorrection || isLate {
		p.Disorder = e.Seq
	}
	if hasPlausibleTime {
		p.Newest = max(p.Newest, e.Time)
	}
	return p
}

// sortTime returns the time by which an entry is sorted. An implausible time is replaced by newest, the time of the newest
// earlier answer, so that the entry keeps its arrival order.
func (e *entry) sortTime(newest int64) int64 {
	if value.IsPlausibleDate(e.Time) {
		return e.Time
	}
	return newest
}
