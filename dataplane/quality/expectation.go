package quality

const (
	// An answer is comparable if minSkillStudents of the baseline have reached its practice level on its skill, and its
	// item has minItemAnswers.
	minSkillStudents = 5
	minItemAnswers   = 2
	// priorAnswers shrinks the effect of an item or a student towards 0, as if it had this many further average answers.
	priorAnswers = 2
)

// residual compares answers with an expectation.
type residual struct {
	answers float64
	excess  float64 // correct answers minus expected correct answers
}

func (r *residual) add(t outcomeCount, expectedRight float64) {
	r.answers += float64(t.n)
	r.excess += float64(t.right) - expectedRight
}

// effect returns the shrunken difference between the actual and the expected fraction of correct answers.
func (r residual) effect() float64 { return r.excess / (r.answers + priorAnswers) }

// expectedRate returns the fraction of correct answers that the baseline predicts for an average student: the rate of
// the item at the practice level. With few such answers, it tends to the skill's rate at that level plus the item's
// effect. ok is false if the answer is not comparable.
func (b *Baseline) expectedRate(key itemLevel) (rate float64, ok bool) {
	if b.reachedBy[key.skill][key.level] < minSkillStudents {
		return 0, false
	}
	skill := b.bySkill[key.skill][key.level]
	byLevel := b.findOutcomes(key.item, key.skill)
	alike := byLevel[key.level]
	var item residual
	for level, t := range byLevel {
		if t.n > 0 {
			item.add(t, float64(float64(t.n)*b.bySkill[key.skill][level].rate()))
		}
	}
	prior := clampRate(skill.rate() + item.effect())
	rate = (float64(alike.right) + float64(priorAnswers*prior)) / (float64(alike.n) + priorAnswers)
	return rate, item.answers >= minItemAnswers
}

func clampRate(rate float64) float64 { return min(max(rate, 0), 1) }

// ability says how much better a student did than the others on the same skills with the same practice.
type ability struct {
	overall residual
	halves  [2]residual // on alternate skills, to show whether ability carries over from one skill to another
}

func (b *Baseline) abilityOf(practice []skillOutcomes) (a ability) {
	for k, own := range practice {
		expectedRight := 0.0
		for earlier := range own.n {
			expectedRight += b.bySkill[own.skill][practiceLevel(earlier)].rate()
		}
		a.overall.add(own.outcomeCount, expectedRight)
		a.halves[k%2].add(own.outcomeCount, expectedRight)
	}
	return a
}
