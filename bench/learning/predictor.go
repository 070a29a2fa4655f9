package main

import (
	"context"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/worker/model"
)

// A predictor follows one student with a version's network, as a replica does. Times are in Unix milliseconds.
type predictor struct {
	version *version
	state   model.State
	from    uint64         // number of answers in state
	pending []model.Answer // the answers after those
}

func (p *predictor) add(q wire.Question, correct bool, at int64) {
	a := p.input(q)
	a.Right = correct
	a.Asked = at
	a.Answered = at
	p.pending = append(p.pending, a)
}

func (p *predictor) input(q wire.Question) model.Answer {
	if k := slices.Index(p.version.skills, q.Skill); k >= 0 {
		return model.Answer{Skill: int64(k), Item: q.Item}
	}
	return model.Answer{Skill: model.UnknownNumber(q.Skill), Name: q.Skill, Item: q.Item}
}

// learnedSkills returns the skills whose status satisfies a prerequisite.
func (p *predictor) learnedSkills(ctx context.Context, now int64) (map[string]bool, error) {
	learned := map[string]bool{}
	o, err := p.step(ctx, model.Questions{At: now})
	if err != nil {
		return nil, err
	}
	for k, judged := range o.Judged {
		name := o.Mastery[k].Name
		if skill := o.Mastery[k].Skill; skill >= 0 {
			name = p.version.skills[skill]
		}
		learned[name] = judged.Status != wire.StatusLearning
	}
	return learned, nil
}

// predict sets P(correct) of each question.
func (p *predictor) predict(ctx context.Context, questions []wire.AskedQuestion, now int64) error {
	ask := model.Questions{At: now, All: make([]model.Answer, len(questions))}
	for k, q := range questions {
		ask.All[k] = p.input(q.Question)
	}
	o, err := p.step(ctx, ask)
	if err != nil {
		return err
	}
	for k := range questions {
		questions[k].P = float64(o.Asked[k])
	}
	return nil
}

// step adds the pending answers to the state, and asks the network.
func (p *predictor) step(ctx context.Context, ask model.Questions) (model.Outcome, error) {
	o, err := p.version.network.Step(ctx, p.state, p.from, p.pending, ask)
	if err != nil {
		return o, fmt.Errorf("predict: %w", err)
	}
	if o.State == nil {
		return o, fmt.Errorf("predict: the network cannot continue from its state after %d answers", p.from)
	}
	p.state = o.State
	p.from = o.State.End()
	p.pending = nil
	return o, nil
}
