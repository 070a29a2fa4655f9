// Package itemreport measures the difficulty and the discrimination of questions, and finds wrong answer keys. A worker counts
// the first answers in a version's dataset by ability, the leader adds live answers, and Analyze turns the counts into
// findings. See DESIGN.md.
package itemreport

import "math"

// The prior variances of the Rasch model, in squared logits.
const (
	studentVariance  = 0.7
	skillVariance    = 0.4 // variance of a student's ability on one skill around the student's general ability
	easinessVariance = 2.0
)

// Response is a student's first answer to an item.
type Response struct {
	Skill    int32   // any number that identifies the skill; responses on one skill must be adjacent
	Easiness float32 // the item's logit for an average student
	Correct  bool
	// Ability is the student's ability on the skill, estimated from all other responses. AbilityEstimator sets it.
	Ability float32
}

// skillFit holds the estimate for the responses on one skill.
type skillFit struct {
	odds     []float64 // for each response, the odds of an error at an ability of 0
	correct  float64   // number of correct responses
	offset   float64   // ability on the skill minus the general ability
	weight   float64   // sum of p(1-p)
	gradient float64   // derivative of the log posterior with respect to offset
}

func oddsOfError(easiness float32) float64 { return math.Exp(-float64(easiness)) }

func (s *skillFit) add(odds float64, correct bool) {
	s.odds = append(s.odds, odds)
	s.correct += indicatorOf(correct)
}

// expectAt returns the expected number of correct responses at an ability, and its variance.
func (s *skillFit) expectAt(ability float64) (expected, variance float64) {
	oddsRatio := math.Exp(-ability)
	for _, odds := range s.odds {
		p := 1 / (1 + odds*oddsRatio)
		expected += p
		variance += p * (1 - p)
	}
	return expected, variance
}

// shrinkage returns the fraction of a change in general ability that carries over to this skill. The offset absorbs the
// rest.
func (s *skillFit) shrinkage() float64 { return 1 / (1 + s.weight*skillVariance) }

func sigmoid(z float64) float64 { return 1 / (1 + math.Exp(-z)) }

// AbilityEstimator estimates abilities, and reuses its memory for the next student.
type AbilityEstimator struct {
	skills []skillFit
	odds   []float64 // backs skillFit.odds
}

// Estimate sets the Ability of one student's responses. It fits a general ability and an offset for each skill
// with Newton's method, and then removes each response's own influence from its Ability.
func (e *AbilityEstimator) Estimate(responses []Response) {
	e.odds = e.odds[:0]
	for _, r := range responses {
		e.odds = append(e.odds, oddsOfError(r.Easiness))
	}
	e.estimateFromOdds(responses)
}

// estimateFromOdds is like Estimate, for a caller that has set e.odds to the oddsOfError of each response.
func (e *AbilityEstimator) estimateFromOdds(responses []Response) {
	e.skills = e.skills[:0]
	for k, r := range responses {
		if k == 0 || r.Skill != responses[k-1].Skill {
			e.skills = append(e.skills, skillFit{odds: e.odds[k:k]})
		}
		e.skills[len(e.skills)-1].add(e.odds[k], r.Correct)
	}

	general := fitSkills(e.skills)
	for _, skill := range e.skills {
		for k := range skill.odds {
			r := &responses[k]
			r.Ability = skill.abilityWithout(general, r.Easiness, r.Correct)
		}
		responses = responses[len(skill.odds):]
	}
}

// generalAbility is the estimate of a student's general ability, with its posterior variance.
type generalAbility struct{ value, variance float64 }

// fitSkills fits the offsets of a student's skills, and returns the general ability.
func fitSkills(skills []skillFit) (general generalAbility) {
	const maxSteps, tolerance = 20, 0.02
	largestChange := math.Inf(1)
	for step := 0; step < maxSteps && largestChange > tolerance; step++ {
		general.value, general.variance, largestChange = newtonStep(general.value, skills)
	}
	return general
}

// abilityWithout returns a leave-one-out estimate of the ability on a fitted skill: one Newton step removes the influence of
// the given response.
func (s *skillFit) abilityWithout(general generalAbility, easiness float32, correct bool) float32 {
	const minDivisor = 0.5 // limits the step for a response with high leverage
	shrinkage := s.shrinkage()
	ability := general.value + s.offset
	variance := shrinkage*skillVariance + shrinkage*shrinkage*general.variance // posterior variance of ability
	p := sigmoid(ability + float64(easiness))
	residual := indicatorOf(correct) - p
	leverage := p * (1 - p) * variance
	return float32(ability - residual*variance/max(1-leverage, minDivisor))
}

// newtonStep takes one step of Newton's method on the log posterior of a student's abilities. It updates the skills in
// place. It returns the new general ability, its posterior variance, and the largest absolute change of any parameter.
func newtonStep(general float64, skills []skillFit) (newGeneral, variance, largestChange float64) {
	// Sum the gradient and the precision of the general ability, with the offsets eliminated from Newton's equations.
	gradient := -general / studentVariance
	precision := 1 / studentVariance
	for k := range skills {
		s := &skills[k]
		expected, weight := s.expectAt(general + s.offset)
		residual := s.correct - expected
		s.weight = weight
		s.gradient = residual - s.offset/skillVariance
		gradient += residual - (1-s.shrinkage())*s.gradient
		precision += s.weight * s.shrinkage()
	}

	// Solve for the change in general ability, and then for the change in each offset.
	change := limitStep(gradient / precision)
	largestChange = math.Abs(change)
	for k := range skills {
		s := &skills[k]
		step := limitStep((s.gradient - s.weight*change) * skillVariance * s.shrinkage())
		s.offset += step
		largestChange = max(largestChange, math.Abs(step))
	}
	return general + change, 1 / precision, largestChange
}

// limitStep clamps a step to [-1, 1] logits. This keeps Newton's method from overshooting where the likelihood is flat.
func limitStep(step float64) float64 { return min(max(step, -1), 1) }

func indicatorOf(correct bool) float64 {
	if correct {
		return 1
	}
	return 0
}
