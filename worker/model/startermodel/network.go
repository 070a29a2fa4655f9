package startermodel

import (
	"context"
	"errors"
	"slices"

	"cohort/coordinator/student/mastery"
	"cohort/coordinator/student/rating"
	"cohort/coordinator/wire"
	"cohort/dkt/checkpoint"
	"cohort/kernels"
	"cohort/kernels/vector"
	"cohort/worker/model"
)

// network serves a starter model. A step costs too little to need a queue, so it runs on the caller's goroutine.
type network struct {
	settings rating.Settings
	rule     *mastery.Rule
	// ignoresEasiness makes mastery treat all skills as average, as stored versions without ConfirmsProgress do.
	ignoresEasiness bool
}

func (*network) Path() vector.Path { return vector.Portable }
func (*network) Queued() int       { return 0 }
func (*network) Close()            {}

// AfterEach implements model.Network. It always fails, because the model has no list of skills to predict.
func (*network) AfterEach(context.Context, [][]model.Answer, int64, bool) ([][]float32, error) {
	return nil, errors.New("the starter model has no list of skills")
}

// CorrectionsWith implements model.Corrector. The statistics of skills and of items are both stored as those of items.
func (*network) CorrectionsWith(below model.Corrections, hash string, changed []checkpoint.LearnedQuestion) model.Corrections {
	byKey := make(map[int64]model.ItemCorrection, len(changed))
	for _, q := range changed {
		byKey[model.UnknownNumber(q.Item)] = model.ItemCorrection{Live: []checkpoint.Question{q.Question}}
	}
	return append(slices.Clip(below), model.CorrectionLayer{Hash: hash, ByItem: byKey})
}

// question holds the numbers under which model.Corrections has a question's statistics. item is 0 if there is none.
type question struct{ skill, item int64 }

func questionOf(skill, item string) question {
	q := question{skill: model.UnknownNumber(rating.SkillKey(skill))}
	if item != "" {
		q.item = model.UnknownNumber(item)
	}
	return q
}

// predict returns P(correct) of a question, given its logit without the question's easiness.
func (q question) predict(logit float32, c model.Corrections) float32 {
	return kernels.Sigmoid(logit + q.easiness(c))
}

func (q question) easiness(c model.Corrections) float32 {
	sumsOf := func(number int64) (sums checkpoint.Question) {
		if live := c.Find(number).Live; len(live) > 0 {
			sums = live[0]
		}
		return sums
	}
	return rating.Easiness(sumsOf(q.skill), sumsOf(q.item))
}

// Step implements model.Network.
func (n *network) Step(_ context.Context, had model.State, from uint64, answers []model.Answer, q model.Questions) (o model.Outcome, err error) {
	s, isCached := had.(*state)
	switch {
	case isCached && s.continues(from, answers, q.Recall):
		o.From = "state"
	case from == 0:
		o.From = "window"
		s = &state{}
	default:
		return model.Outcome{From: "need"}, nil
	}
	known := int(s.position - from)
	trace := slices.Clone(s.trace[len(s.trace)-known-int(q.Recall):])
	if known < len(answers) {
		s = s.clone()
		trace = slices.Grow(trace, len(answers)-known)
		for _, a := range answers[known:] {
			trace = append(trace, n.add(s, a))
		}
		s.remember(trace[len(trace)-(len(answers)-known):])
	}
	s = s.applyEasiness(n.masteryCorrections(q), known == len(answers))
	o.State = s
	n.describeAnswers(&o, trace[q.Skip:], q)
	n.predictQuestions(&o, s, q)
	judgeSkills(&o, s, q)
	return o, nil
}

func (n *network) masteryCorrections(q model.Questions) model.Corrections {
	if n.ignoresEasiness {
		return nil
	}
	return q.Corrections
}

// describeAnswers sets the predictions before each answer, and the masteries after it.
func (n *network) describeAnswers(o *model.Outcome, trace []tracedAnswer, q model.Questions) {
	for _, t := range trace {
		o.Before = append(o.Before, float64(t.predict(t.logit, q.Corrections)))
		o.After = append(o.After, question{skill: t.skill}.predict(t.mastery, n.masteryCorrections(q)))
		if q.AlsoUncorrected {
			o.BeforeUncorrected = append(o.BeforeUncorrected, float64(t.predict(t.logit, nil)))
		}
	}
}

// predictQuestions predicts the questions and, if they are wanted, the skills that the student has practised.
func (n *network) predictQuestions(o *model.Outcome, s *state, q model.Questions) {
	for _, a := range q.All {
		skill := &rating.Rating{}
		if k := s.find(a.Skill); k >= 0 {
			skill = &s.skills[k].rating
		}
		o.Asked = append(o.Asked, questionOf(a.Name, a.Item).predict(n.settings.Logit(&s.student, skill), q.Corrections))
	}
	if !q.AllSkills {
		return
	}
	for k := range s.mastery {
		skill := s.skills[k]
		p := skill.question.predict(n.settings.Logit(&s.student, &skill.rating), q.Corrections)
		o.More = append(o.More, model.OfSkill{Name: s.mastery[k].Name, P: p})
	}
}

func judgeSkills(o *model.Outcome, s *state, q model.Questions) {
	o.Mastery = s.mastery
	if q.Masteries != nil {
		o.Mastery = q.Masteries(s.mastery)
	}
	o.Judged = make([]mastery.Judgement, 0, len(o.Mastery))
	index := 0 // in s.mastery, whose order the filter keeps
	for k := range o.Mastery {
		for s.mastery[index].Skill != o.Mastery[k].Skill {
			index++
		}
		j := mastery.Judgement{Status: wire.StatusLearning}
		if s.skills[index].isLearned {
			j.Status = wire.StatusLearned
		}
		o.Judged = append(o.Judged, j)
	}
}
