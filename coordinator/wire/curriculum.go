package wire

// Curriculum holds what a version's training data says about teaching its course. The policy for the next question uses
// it. It has only statistics of many answers.
type Curriculum struct {
	// Ordered is true if the training students met the skills in a common order, which is then the order of Skills.
	Ordered bool `json:"ordered,omitempty"`
	// Skills omits the skills with almost no training answers.
	Skills []CurriculumSkill `json:"skills"`
	// HalfLife is the number of days without practice in which half of what a student has just learned is forgotten; 0
	// selects the default.
	HalfLife float64 `json:"half_life_days,omitempty"`
	// Easiness says by how many logits an item is easier than the other items of its skill. It omits items that are
	// close to the average, or have few answers.
	Easiness map[string]float64 `json:"easiness,omitempty"`
}

// CurriculumSkill is a skill of a Curriculum.
type CurriculumSkill struct {
	Name    string   `json:"name"`
	Tracing *Tracing `json:"tracing,omitempty"` // absent if the skill uses the default parameters
	// Unplaced is true if too few students have met the skill to tell its place in the order.
	Unplaced bool `json:"unplaced,omitempty"`
}

// Tracing holds the parameters of Bayesian knowledge tracing for one skill (Corbett and Anderson 1995).
type Tracing struct {
	Prior float64 `json:"prior"` // probability that a student knows the skill before any practice
	Learn float64 `json:"learn"` // probability of learning the skill from one question
	Guess float64 `json:"guess"` // probability of a correct answer without knowing the skill
	Slip  float64 `json:"slip"`  // probability of a wrong answer despite knowing the skill
}
