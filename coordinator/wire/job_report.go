package wire

// JobReport has what a job's stages have found beside their results.
type JobReport struct {
	Job    string      `json:"job"`
	Checks []DataCheck `json:"checks,omitempty"` // of its validate stage; absent: it has none, or that has not ended
	// Skills has the test answers by skill, those with the most answers first; at most 1,000, and SkillsLeftOut is how many
	// more there are. It is absent before the test, and where its predictions are not kept.
	Skills        []TestedSkill `json:"skills,omitempty"`
	SkillsLeftOut int           `json:"skills_left_out,omitempty"`
}

// DataCheck is the result of a check of a job's data.
type DataCheck struct {
	Name   string   `json:"name"`
	Status string   `json:"status"` // passed, failed, warned, noted, off, not applicable
	Text   string   `json:"text"`
	Lines  []string `json:"lines,omitempty"` // details
}

// TestedSkill says how a model has predicted the test answers on a skill.
type TestedSkill struct {
	Skill     string   `json:"skill"`
	Answers   int64    `json:"answers"`
	Right     float64  `json:"right"`         // share of right answers
	Predicted float64  `json:"predicted"`     // mean P(correct)
	AUC       *float64 `json:"auc,omitempty"` // nil: fewer than 10 answers are right, or fewer than 10 are wrong
}

// TestDifference says how a run's AUC on held-out students differs from that of another run.
type TestDifference struct {
	Job      string       `json:"job"`
	Interval *AUCInterval `json:"interval,omitempty"`
	Reason   string       `json:"reason,omitempty"` // why there is no interval
}

// AUCInterval is a difference of two AUCs with its 95 % confidence interval. That covers the chance of which students were
// held out, not that of the trainings' seeds.
type AUCInterval struct {
	Difference float64 `json:"difference"`
	Low        float64 `json:"low"`
	High       float64 `json:"high"`
}
