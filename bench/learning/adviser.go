package main

import (
	"context"
	"errors"
	"time"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/student/progress"
	"cohort/coordinator/wire"
	"cohort/dataplane"
)

// An adviser is an application that follows POST /v1/students/ID/next, but in simulated time and without a cluster. It sends
// each of its requests until the response says finished, and keeps sending the last.
type adviser struct {
	id             string
	requests       []*request
	recordsRetries bool

	student   *advice.Student
	predictor *predictor
	recorded  int // number of the history's answers that were recorded
}

func newAdviser(id string, v *version, requests ...*request) *adviser {
	return &adviser{id: id, requests: requests, student: v.course.NewStudent(), predictor: &predictor{version: v}}
}

func (a *adviser) next(ctx context.Context, history []answer, now int64) (question, error) {
	a.read(history)
	return a.choose(ctx, time.Unix(now, 0))
}

// read records the answers that are new in the history.
func (a *adviser) read(history []answer) {
	for _, given := range history[a.recorded:] {
		a.record(given)
		for left := given.retries; a.recordsRetries && left > 0; left-- {
			given.time++
			given.correct = left == 1
			a.record(given)
		}
	}
	a.recorded = len(history)
}

func (a *adviser) record(given answer) {
	q := given.named()
	a.student.Add(&progress.Answer{Question: q, Moment: dataplane.Moment{Time: given.time * 1e6}, Correct: given.correct, Options: given.options})
	a.predictor.add(q, given.correct, given.time*1e3)
}

// choose returns the question to ask at a time.
func (a *adviser) choose(ctx context.Context, now time.Time) (question, error) {
	reply, err := a.ask(ctx, a.requests[0], now)
	switch {
	case err != nil:
		return question{}, err
	case reply.Finished && len(a.requests) > 1:
		a.requests = a.requests[1:]
		return a.choose(ctx, now)
	}
	return a.requests[0].numbers[reply.Next.Question], nil
}

// ask returns the response to a request. The choice of the skill does not depend on the network, so it saves time by
// predicting only the items of the chosen skill.
func (a *adviser) ask(ctx context.Context, r *request, now time.Time) (reply wire.NextReply, err error) {
	query := r.query()
	predictions := advice.Predictions{P: make([]float64, len(query.Questions())), ConfirmsProgress: true}
	reply = query.Choose(a.id, a.student, predictions, now)
	if reply.Next == nil {
		return reply, errors.New(reply.Reason)
	}
	if reply.Next.Item == "" {
		return reply, nil
	}
	if err := a.predictor.predictSkill(ctx, reply.Next.Skill, query.Questions(), predictions.P, now); err != nil {
		return reply, err
	}
	return query.Choose(a.id, a.student, predictions, now), nil
}
