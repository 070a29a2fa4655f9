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
	// Ability is the student's ability on the skill, estimated from all other responses. EstimateAbilities sets it.
	Ability float32
}

// skillFit holds the estimate for the responses on one skill.
type skillFit struct {
	responses []Response
	offset    float64 // ability on the skill minus the general ability
	weight    float64 // sum of p(1-p)
	gradient  float64 // derivative of the log posterior with respect to offset
}

// shrinkage returns the fraction of a change in general ability that carries over to this skill. The offset absorbs the
// rest.
func (s *skillFit) shrinkage() float64 { return 1 / (1 + s.weight*skillVariance) }

func sigmoid(z float64) float64 { return 1 / (1 + math.Exp(-z)) }

// EstimateAbilities sets the Ability of one student's responses. It fits a general ability and an offset for each skill
// with Newton's method, and then removes each response's own influence from its Ability.
func EstimateAbilities(responses []Response) { fitSkills(appendSkills(nil, responses)) }

// fitSkills implements EstimateAbilities for the result of appendSkills.
func fitSkills(skills []skillFit) {
	const maxSteps, tolerance = 20, 0.02
	var general, variance float64
	largestChange := math.Inf(1)
	for step := 0; step < maxSteps && largestChange > tolerance; step++ {
		general, variance, largestChange = newtonStep(general, skills)
	}

	for _, s := range skills {
		s.setAbilities(general, variance)
	}
}

// appendSkills appends one skillFit for each run of responses on the same skill.
func appendSkills(skills []skillFit, responses []Response) []skillFit {
	from := 0
	for from < len(responses) {
		to := from + 1
		for to < len(responses) && responses[to].Skill == responses[from].Skill {
			to++
		}
		skills = append(skills, skillFit{responses: responses[from:to]})
		from = to
	}
	return skills
}

// setAbilities sets the Ability of the skill's responses, given the general ability and its posterior variance. Each
// Ability is a leave-one-out estimate: one Newton step removes the response's own influence.
func (s *skillFit) setAbilities(general, generalVariance float64) {
	const minDivisor = 0.5 // limits the step for a response with high leverage
	shrinkage := s.shrinkage()
	ability := general + s.offset
	variance := shrinkage*skillVariance + shrinkage*shrinkage*generalVariance // posterior variance of ability
	for k := range s.responses {
		r := &s.responses[k]
		p := sigmoid(ability + float64(r.Easiness))
		residual := indicatorOf(r.Correct) - p
		leverage := p * (1 - p) * variance
		r.Ability = float32(ability - residual*variance/max(1-leverage, minDivisor))
	}
}

// newtonStep takes one step of Newton's method on the log posterior of a student's abilities. It updates the skills in
// place. It returns the new general ability, its posterior variance, and the largest absolute change of any parameter.
func newtonStep(general float64, skills []skillFit) (newGeneral, variance, largestChange float64) {
	// Sum the gradient and the precision of the general ability, with the offsets eliminated from Newton's equations.
	gradient := -general / studentVariance
	precision := 1 / studentVariance
	for k := range skills {
		s := &skills[k]
		residual := 0.0
		s.weight = 0
		for _, r := range s.responses {
			p := sigmoid(general + s.offset + float64(r.Easiness))
			residual += indicatorOf(r.Correct) - p
			s.weight += p * (1 - p)
		}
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
