// Package verdict decides whether a student has mastered a skill. Training uses this decision to
// fit the thresholds of a wire.MasteryPromise, and replicas use the same decision when serving. See
// DESIGN.md.
package verdict

import (
	"cohort/coordinator/wire"
	"cohort/kernels"
	"cohort/kernels/rekt"
)

// Pauses is the number of pause lengths that a model distinguishes in a planned question.
const Pauses = 8

// pauseStarts has the first millisecond of each pause length. P(correct) is constant within a length.
var pauseStarts = func() [Pauses]int64 { //nolint:gochecknoglobals // a constant table
	bounds := rekt.PauseBounds(rekt.TwoClocks)
	var starts [Pauses]int64
	copy(starts[1:], bounds[len(bounds)-(Pauses-1):])
	return starts
}()

// Predict returns P(correct) of a question on the skill of the memory's last answer, without an item, after a pause of the
// given length (0 to Pauses−1).
func Predict(l *rekt.Lane, m *rekt.Memory, pause int) float32 {
	last := m.Answers[len(m.Answers)-1]
	return kernels.Sigmoid(l.Ask(m, rekt.Answer{Skill: last.Skill, Asked: last.Answered + pauseStarts[pause], Planned: true}))
}

// Clock follows the times of one student's answers on all skills, in Unix milliseconds; 0 means unknown.
type Clock struct {
	last     int64 // of the last answer
	previous int64 // of the answer before the last answer and before all answers that were given together with it
}

// Advance moves the clock to the next answer. together says that this answer was given together with the previous answer.
func (c *Clock) Advance(answered int64, together bool) {
	if !together {
		c.previous = c.last
	}
	c.last = answered
}

// Verdict says whether one student has mastered one skill. The zero Verdict has seen no answer.
type Verdict struct {
	answers  int   // on the skill
	answered int64 // time of the last answer on the skill
	lasts    int   // number of pause lengths through which the skill stays mastered; 0: not mastered, Pauses: no expiry
}

// Add adds an answer on the skill. The clock must already have advanced to that answer. predict returns the result of Predict
// just after the answer; Add calls it only for the pause lengths that can change the verdict.
//
// A correct answer can only extend the time for which the skill is mastered, and a wrong answer can only shorten it.
func (v *Verdict) Add(promise *wire.MasteryPromise, c Clock, correct bool, predict func(pause int) float32) {
	if !v.holdsAt(c.previous) {
		v.lasts = 0 // no response since the previous answer can have said yes, so there is nothing to keep
	}
	v.answers, v.answered = v.answers+1, c.last
	threshold := promise.Threshold(v.answers)
	reaches := func(pause int) bool { return threshold > 0 && float64(predict(pause)) >= threshold }
	for correct && v.lasts < Pauses && reaches(v.lasts) {
		v.lasts++
	}
	for !correct && v.lasts > 0 && !reaches(v.lasts-1) {
		v.lasts--
	}
}

// Answers returns the number of answers on the skill.
func (v *Verdict) Answers() int { return v.answers }

// Mastered reports whether the skill is mastered at a time, in Unix milliseconds. A time before the student's last answer,
// such as 0, means the time of that answer.
func (v *Verdict) Mastered(c Clock, at int64) bool { return v.holdsAt(max(at, c.last)) }

// Status returns the value of wire.Mastery.Mastered at a time; see Mastered.
func (v *Verdict) Status(promise *wire.MasteryPromise, c Clock, at int64) string {
	if v.Mastered(c, at) {
		return wire.Mastered
	}
	return promise.Says(v.answers, 0)
}

func (v *Verdict) holdsAt(at int64) bool {
	return v.lasts > 0 && (v.lasts == Pauses || v.answered == 0 || at-v.answered < pauseStarts[v.lasts])
}
