package progress

const (
	// recentSkills is the number of last begun skills that set the prior of a new skill.
	recentSkills = 12
	// priorStep is how far each of those skills moves the prior.
	priorStep = 0.25
	// maxPrior keeps the prior below MoveOn, so that every skill needs an answer.
	maxPrior = 0.92
)

// background tracks whether a student already knew the skills that the student began last.
type background struct {
	begun int32                 // number of skills
	knew  [recentSkills]float64 // the probability for each recent skill, at its rank modulo recentSkills
}

// note takes a skill's latest evidence into account, if the skill is recent.
func (b *background) note(s *Skill) {
	if s.rank >= max(b.begun-recentSkills, 0) {
		b.knew[s.rank%recentSkills] = s.belief.known * s.belief.brought
	}
}

// prior returns the probability that the student knows the next new skill. It is a moving average of the recent skills, and
// never below the prior of a new student.
func (b *background) prior() float64 {
	lowest := Tracing().Prior
	prior := lowest
	for rank := max(b.begun-recentSkills, 0); rank < b.begun; rank++ {
		prior += float64(priorStep * (b.knew[rank%recentSkills] - prior))
	}
	return min(max(prior, lowest), maxPrior)
}
