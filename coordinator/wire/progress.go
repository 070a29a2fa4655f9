package wire

// StatusStuck is the SkillProgress.Status of a skill on which a student has many answers and shows no progress.
const StatusStuck = "stuck"

// StudentProgress summarises what a student has shown, for a teacher.
type StudentProgress struct {
	Skills map[string]SkillProgress `json:"skills"` // the skills that the student has practised
	// Struggle is set if most of the student's latest answers are wrong, on several skills.
	Struggle *Struggle `json:"struggle,omitempty"`
	// Timeless is true if the model ignores the times of answers. Predictions then do not depend on the date.
	Timeless bool `json:"timeless,omitempty"`
}

// SkillProgress summarises a student's answers on one skill.
type SkillProgress struct {
	// Done is true if the student can move on from the skill. It depends only on the student's answers, never on a model,
	// and no later answer withdraws it.
	Done bool `json:"done"`
	// Known is the probability that the student knows the skill. It depends only on the answers and the time.
	Known float64 `json:"known"`
	// Status is the first that applies of "stuck", "due for review" (the skill is in reviews), "learned" and "learning". If the model
	// reports no mastery, a done skill is learned when its P(correct) is at least 0.8 and the recent answers are unlikely to be guesses.
	Status  string `json:"status"`
	Answers int    `json:"answers"`
	Correct int    `json:"correct"`
	Retries int    `json:"retries,omitempty"` // how many of the answers were retries
	// Streak is the number of consecutive correct answers at the end, or minus the number of consecutive wrong answers.
	Streak   int   `json:"streak"`
	LastTime int64 `json:"last_time_us,omitempty"` // time of the last answer, in microseconds since 1970; absent if unknown
}

// Struggle describes the latest answers of a student who gets most of them wrong, for example by guessing.
type Struggle struct {
	Answers int      `json:"answers"` // number of latest answers that were counted
	Correct int      `json:"correct"`
	Skills  []string `json:"skills"` // the skills of these answers that the student probably does not know
}
