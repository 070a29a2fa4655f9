package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
)

const (
	answersPerDay = 20
	answerGap     = 30            // seconds between the answers of one day
	firstDay      = 1_756_717_200 // 2025-09-01 09:00 UTC, when the measured students start
	retention     = 30 * day      // the pause after which retention is measured
)

// anyItem lets the application choose the item of a question.
const anyItem = -1

type question struct{ skill, item int }

// An answer is what the application records.
type answer struct {
	question
	correct bool
	time    int64
	options uint8 // 0 if the application does not send the number of options
	retries int   // number of further tries up to the correct answer, from which the student learns nothing more
}

// A policy chooses the questions of one student.
type policy interface {
	// next returns the question to ask at a time. Each call's history extends that of the previous call.
	next(ctx context.Context, history []answer, now int64) (question, error)
}

// A session is one student's way through a course.
type session struct {
	id       string
	world    *world
	student  student
	start    int64
	random   *rand.Rand // for the application's choices, so that they do not disturb the student's generator
	retrying *rand.Rand // for the retries, likewise
	decks    [][]int    // by skill, the items that remain to be dealt

	knownAtStart int
	history      []answer
	truths       []truth // one for each answer
}

// truth is the student's true state just before an answer.
type truth struct {
	known bool // the student already knew the skill
	early bool // the student knew neither the skill nor its prerequisites
}

// newSession returns a student before the first answer. The student depends only on the world and the ID, so that every
// policy teaches the same students.
func newSession(w *world, id string, start int64) *session {
	s := &session{
		id: id, world: w, start: start, student: w.newStudent(w, seeded("student "+id)),
		random: seeded("application " + id), retrying: seeded("retries " + id), decks: make([][]int, w.skills()),
	}
	s.knownAtStart = s.countKnown(start)
	return s
}

// now returns the time of the next answer.
func (s *session) now() int64 {
	n := int64(len(s.history))
	return s.start + n/answersPerDay*day + n%answersPerDay*answerGap
}

// follow asks the policy's questions until the student has given the stated total of answers.
func (s *session) follow(ctx context.Context, p policy, total int) error {
	for len(s.history) < total {
		now := s.now()
		q, err := p.next(ctx, s.history, now)
		if err != nil {
			return fmt.Errorf("choose question %d of student %s: %w", len(s.history)+1, s.id, err)
		}
		if q.item == anyItem {
			q.item = s.nextItem(q.skill)
		}
		known := s.student.knows(q.skill, now)
		s.truths = append(s.truths, truth{known: known, early: !known && !s.student.ready(q.skill, now)})
		s.history = append(s.history, s.ask(q, now))
	}
	return ctx.Err()
}

// ask returns the student's answer to a question. After an error, a student who knows the skill needs one more try. Any other
// student goes through the remaining options, or through those of a question with four.
func (s *session) ask(q question, now int64) answer {
	a := answer{question: q, correct: s.student.answer(q.skill, q.item, now), time: now}
	if s.world.options != nil {
		a.options = s.world.options[q.skill]
	}
	switch {
	case a.correct:
	case s.student.knows(q.skill, now):
		a.retries = 1
	default:
		a.retries = 1 + s.retrying.IntN(int(cmp.Or(a.options, 4))-1)
	}
	return a
}

// nextItem returns the next item from a shuffled deck of the skill's items.
func (s *session) nextItem(skill int) int {
	if len(s.decks[skill]) == 0 {
		s.decks[skill] = s.random.Perm(s.world.items)
	}
	item := s.decks[skill][0]
	s.decks[skill] = s.decks[skill][1:]
	return item
}

func (s *session) countKnown(now int64) int {
	known := 0
	for skill := range s.world.skills() {
		if s.student.knows(skill, now) {
			known++
		}
	}
	return known
}

// An outcome is what one student has achieved after some answers.
type outcome struct {
	gained, retained      float64 // skills known after the last answer, and 30 days later, less those known at the start
	known, early, correct float64 // fractions of the answers; see truth
}

// outcome measures the student, who must have given an answer.
func (s *session) outcome() outcome {
	end := s.history[len(s.history)-1].time
	o := outcome{
		gained:   float64(s.countKnown(end) - s.knownAtStart),
		retained: float64(s.countKnown(end+retention) - s.knownAtStart),
	}
	each := 1 / float64(len(s.history))
	for k, a := range s.history {
		if s.truths[k].known {
			o.known += each
		}
		if s.truths[k].early {
			o.early += each
		}
		if a.correct {
			o.correct += each
		}
	}
	return o
}
