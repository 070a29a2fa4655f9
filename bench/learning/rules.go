package main

import "context"

// threeInARow moves to the next skill after three consecutive correct answers, and starts again after the last skill.
type threeInARow struct {
	skills     int
	skill, run int
	read       int // number of answers that skill and run account for
}

func (p *threeInARow) next(_ context.Context, history []answer, _ int64) (question, error) {
	for _, a := range history[p.read:] {
		p.run++
		if !a.correct {
			p.run = 0
		}
		if p.run == 3 {
			p.skill = (p.skill + 1) % p.skills
			p.run = 0
		}
	}
	p.read = len(history)
	return question{p.skill, anyItem}, nil
}

// oracle asks the first skill that the student truly does not know. It is a reference rather than an upper bound,
// because it ignores retention and stays on a skill however long that takes.
type oracle struct{ *session }

func (p oracle) next(_ context.Context, _ []answer, now int64) (question, error) {
	for skill := range p.world.skills() {
		if !p.student.knows(skill, now) {
			return question{skill, anyItem}, nil
		}
	}
	return question{p.random.IntN(p.world.skills()), anyItem}, nil
}

// The length of the fixed curriculum.
const (
	answersPerSkill = 10
	reviewAnswers   = 60
)

// fixedCurriculum produces the training log: a block of questions on each skill in order, and then mixed review.
type fixedCurriculum struct{ *session }

func (p fixedCurriculum) next(_ context.Context, history []answer, _ int64) (question, error) {
	skill := len(history) / answersPerSkill
	if skill >= p.world.skills() {
		skill = p.random.IntN(p.world.skills())
	}
	return question{skill, anyItem}, nil
}
