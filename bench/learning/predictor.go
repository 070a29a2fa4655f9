package main

import (
	"context"
	"fmt"
	"slices"
	"time"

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

// predictSkill sets the elements of chances that belong to the questions on one skill to their P(correct).
func (p *predictor) predictSkill(ctx context.Context, skill string, questions []wire.Question, chances []float64, now time.Time) error {
	ask := model.Questions{At: now.UnixMilli()}
	var indexes []int
	for k, q := range questions {
		if q.Skill == skill {
			ask.All = append(ask.All, p.input(q))
			indexes = append(indexes, k)
		}
	}
	o, err := p.step(ctx, ask)
	if err != nil {
		return err
	}
	for n, k := range indexes {
		chances[k] = float64(o.Asked[n])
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
