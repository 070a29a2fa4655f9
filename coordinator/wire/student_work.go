package wire

// StudentWork describes a student's answers in a period. It depends only on the answers, never on a model.
type StudentWork struct {
	Total  OutcomeCounts            `json:"total"`  // all answers in the period, including retries
	Skills map[string]OutcomeCounts `json:"skills"` // the same answers by skill
	Latest OutcomeCounts            `json:"latest"` // the last 20 first tries in the period, or all if there are fewer
	// TooEarly is true if the period has too few first tries to say whether the student needs help.
	TooEarly bool `json:"too_early,omitempty"`
	// NeedsHelp lists the skills with which the student needs help now, the most urgent first.
	NeedsHelp []string `json:"needs_help,omitempty"`
	// Milestones covers the whole history, oldest first. It has the answers that began or finished a skill, and the last
	// answer. It is absent in the response for a class.
	Milestones []Milestone `json:"milestones,omitempty"`
}

// OutcomeCounts counts answers and correct answers.
type OutcomeCounts struct {
	Answers int `json:"answers"`
	Correct int `json:"correct"`
}

// Milestone is a student's progress just after an answer.
type Milestone struct {
	Answers   int   `json:"answers"`           // number of answers so far
	Time      int64 `json:"time_us,omitempty"` // time of the answer, in microseconds since 1970; absent if unknown
	Practised int   `json:"practised"`         // number of skills with an answer
	Done      int   `json:"done"`              // number of done skills
}
