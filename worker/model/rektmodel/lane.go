package rektmodel

import (
	"slices"

	"cohort/coordinator/student/mastery"
	"cohort/kernels"
	"cohort/kernels/rekt"
	"cohort/kernels/vector"
	"cohort/worker/model"
)

// run is a sequence that a lane computes, with its results.
type run struct {
	capacity int
	answers  []rekt.Answer
	given    []model.Answer      // the same answers, as the request has them
	steps    bool                // set by Step: also record the trace and update the masteries
	state    state               // the initial state, updated in place
	trace    []predictionsAround // predictions for the recalled answers (see model.Questions.Recall) and the request's answers
	at       rekt.Answer         // holds the time at which the questions are asked; the zero value means right after the last answer
	ask      []rekt.Answer       // the request's questions
	correct  model.Corrections   // corrections for the questions
	asked    []float32           // as in model.Outcome
	p        []float32           // as in model.Outcome; nil if not wanted
	more     []model.OfSkill     // as in model.Outcome

	wanted  func([]*mastery.Skill) []*mastery.Skill // see model.Questions.Masteries
	mastery []*mastery.Skill                        // as in model.Outcome
	judged  []mastery.Judgement                     // as in model.Outcome

	before, beforeUncorrected []float64 // as in model.Outcome

	start           uint64 // position of answers[0]
	reportFrom      uint64 // position of the first new answer that trace must include
	alsoUncorrected bool   // see model.Questions
	stateOnly       bool   // see model.Questions.StateOnly
}

// lane computes runs one at a time.
type lane struct {
	*rekt.Lane
	rule *mastery.Rule

	correctsStudents bool // see checkpoint.Model
	carriesStates    bool // see checkpoint.Model
	trained          correctionTable

	// Scratch memory, whose size does not depend on the runs.
	answers      *rekt.AnswerBatch
	questions    *rekt.QuestionBatch
	added        [batchAnswers]addedAnswer
	logits       [batchAnswers]float32
	masteryHints [1024]int32 // see findMastery
}

func (l *lane) Serve(next func() *run, ended func(*run, error)) error {
	if !vector.FloatModeIsRight() {
		return vector.ErrFloatMode
	}
	for r := next(); r != nil; r = next() {
		r.state.memory.KeepItems()
		l.addAnswers(r)
		r.before = l.predictTrace(r.trace, r.correct)
		if r.alsoUncorrected {
			r.beforeUncorrected = l.predictTrace(r.trace, nil)
		}
		at := r.at
		if given := r.state.memory.Answers; at.Asked == 0 && len(given) > 0 {
			at.Asked = given[len(given)-1].Answered
		}
		if r.p != nil {
			l.askSkills(r, at)
		}
		l.askQuestions(r, at)
		r.mastery = r.state.mastery
		if r.wanted != nil {
			r.mastery = r.wanted(r.mastery)
		}
		l.judgeSkills(r, at)
		r.state.memory.ForgetItems()
		ended(r, nil)
	}
	return nil
}

// askSkills computes P(correct) of each skill, at the time of the given question.
func (l *lane) askSkills(r *run, at rekt.Answer) {
	l.AskAllAt(r.state.memory, at, r.p)
	l.Sigmoids(r.p)
	for _, m := range r.state.mastery {
		if m.Skill < 0 {
			at.Skill = m.Skill
			r.more = append(r.more, model.OfSkill{Name: m.Name, P: kernels.Sigmoid(l.Ask(r.state.memory, at))})
		}
	}
}

// askQuestions computes P(correct) of the request's questions, at the time of the given question.
func (l *lane) askQuestions(r *run, at rekt.Answer) {
	memory := r.state.memory
	r.asked = slices.Grow(r.asked, len(r.ask))
	var handles [batchQuestions]int
	for questions := range slices.Chunk(r.ask, batchQuestions) {
		l.questions.Clear()
		for k, q := range questions {
			q.Asked = at.Asked
			q.Planned = at.Planned
			handles[k] = l.questions.Add(memory, &q)
		}
		l.questions.Compute()
		for k, q := range questions {
			r.asked = append(r.asked, l.questions.Logit(handles[k], memory.Correction())+r.correct.Of(q.Item))
		}
		l.Sigmoids(r.asked[len(r.asked)-len(questions):])
	}
}

// predictTrace returns the corrected P(correct) before each answer, or -1 if there is no prediction.
func (l *lane) predictTrace(trace []predictionsAround, c model.Corrections) []float64 {
	before := make([]float64, 0, len(trace))
	for part := range slices.Chunk(trace, batchAnswers) {
		p := l.logits[:len(part)]
		for k, t := range part {
			p[k] = t.logit + c.Of(t.item)
		}
		l.Sigmoids(p)
		for k, t := range part {
			if t.logit == unpredicted {
				p[k] = -1
			}
			before = append(before, float64(p[k]))
		}
	}
	return before
}
