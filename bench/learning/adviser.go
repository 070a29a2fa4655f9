package main

import (
	"context"
	"errors"
	"slices"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// An adviser chooses what POST /v1/students/ID/next chooses, but in simulated time and without a cluster. It does the
// gateway's part, which is to block skills and to supply predictions, and leaves the decision to package advice.
type adviser struct {
	id        string
	request   *request
	student   *advice.Student
	predictor *predictor
	items     []string             // of the student's answers
	open      []wire.AskedQuestion // reused between choices
}

func newAdviser(id string, v *version, r *request) *adviser {
	return &adviser{id: id, request: r, student: v.course.NewStudent(), predictor: &predictor{version: v}}
}

func (a *adviser) next(ctx context.Context, history []answer, now int64) (question, error) {
	a.read(history)
	return a.choose(ctx, now*1e3)
}

// read adds the answers that are new in the history.
func (a *adviser) read(history []answer) {
	for _, given := range history[len(a.items):] {
		q := given.named()
		a.student.Add(q, given.correct, given.time*1e6)
		a.predictor.add(q, given.correct, given.time*1e3)
		a.items = append(a.items, q.Item)
	}
}

// choose returns the next question at a time in Unix milliseconds.
func (a *adviser) choose(ctx context.Context, now int64) (question, error) {
	open, err := a.openQuestions(ctx, now)
	if err != nil {
		return question{}, err
	}
	r := advice.Request{
		Questions: open, After: a.request.after, MaxConsecutive: advice.MaxConsecutive, Now: now,
		Seed: advice.Seed(a.id, a.student.Answers()),
	}
	if a.request.hasItems() {
		r.Recent = advice.RecentOf(a.items[max(0, len(a.items)-advice.RecentAnswers):])
	}
	decision := a.student.Choose(r)
	if decision.Question == nil {
		return question{}, errors.New("cannot choose a question because every candidate is blocked")
	}
	if a.request.hasItems() {
		// The choice of the skill does not depend on predictions, so only the chosen skill's items need them.
		r.Questions = slices.DeleteFunc(open, func(q wire.AskedQuestion) bool { return q.Skill != decision.Skill })
		if err := a.predictor.predict(ctx, r.Questions, now); err != nil {
			return question{}, err
		}
		decision = a.student.Choose(r)
	}
	return a.request.numbers[decision.Question.Question], nil
}

// openQuestions returns the candidates whose prerequisites are met, without predictions.
func (a *adviser) openQuestions(ctx context.Context, now int64) ([]wire.AskedQuestion, error) {
	var learned map[string]bool
	if len(a.request.after) > 0 {
		var err error
		if learned, err = a.predictor.learnedSkills(ctx, now); err != nil {
			return nil, err
		}
	}
	isUnmet := func(skill string) bool { return !learned[skill] && !a.student.IsDone(skill) }
	a.open = a.open[:0]
	isBlocked := false
	for k, q := range a.request.candidates {
		if k == 0 || q.Skill != a.request.candidates[k-1].Skill {
			isBlocked = slices.ContainsFunc(a.request.after[q.Skill], isUnmet)
		}
		if !isBlocked {
			a.open = append(a.open, wire.AskedQuestion{Question: q})
		}
	}
	return a.open, nil
}
