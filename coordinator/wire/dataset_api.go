package wire

// DatasetCounts summarises the answers in a dataset. An answer with several skills has one event per skill, but counts
// once.
type DatasetCounts struct {
	Answers int64 `json:"answers"`
	Right   int64 `json:"right"` // number of correct answers
	// From and To are the times of the first and last answer; 0 if the data has sequence numbers instead of timestamps.
	From       int64             `json:"from_ms,omitempty"`
	To         int64             `json:"to_ms,omitempty"`
	PerStudent AnswersPerStudent `json:"per_student"`
	Months     []AnswersOf       `json:"months"`   // every month from the first to the last answer, such as "2026-03", in UTC
	BySkill    []AnswersOf       `json:"by_skill"` // the 1,000 skills with the most answers, in descending order
	// SkillNames has the display names of the listed skills. It omits skills without a display name.
	SkillNames map[string]string `json:"skill_names,omitempty"`
}

// AnswersOf counts the answers of a month or a skill.
type AnswersOf struct {
	Name    string `json:"name"`
	Answers int64  `json:"answers"`
	Right   int64  `json:"right"`
}

// AnswersPerStudent is the distribution of the number of answers per student.
type AnswersPerStudent struct {
	Least  int64           `json:"least"`
	Median int64           `json:"median"`
	Most   int64           `json:"most"`
	Ranges []StudentsRange `json:"ranges"` // histogram buckets (1, 2 to 3, 4 to 7, ...) from the minimum to the maximum
}

// StudentsRange counts the students whose number of answers is between From and To, inclusive.
type StudentsRange struct {
	From     int64 `json:"from"`
	To       int64 `json:"to"`
	Students int64 `json:"students"`
}

// DatasetLineage describes where a dataset came from and which jobs have used it.
type DatasetLineage struct {
	Origin   *DatasetOrigin `json:"origin,omitempty"`    // null if the jobs that created it were deleted
	Jobs     []DatasetJob   `json:"jobs"`                // the 100 newest jobs, newest first
	MoreJobs int            `json:"more_jobs,omitempty"` // number of further jobs that are not listed
}

// DatasetOrigin describes how the source was read by the first job that created the dataset.
type DatasetOrigin struct {
	Job      string          `json:"job"`
	Source   string          `json:"source"` // human-readable description of the source, without secrets
	Columns  []DatasetColumn `json:"columns"`
	ReadAs   []string        `json:"read_as,omitempty"` // the detected format of the source
	LeftOut  []LeftOut       `json:"left_out,omitempty"`
	Warnings []string        `json:"warnings,omitempty"`
	// Later is true if the job that created the dataset was deleted, and Job has read the same answers again.
	Later bool `json:"later,omitempty"`
}

// DatasetColumn maps a field of the events to a column of the source.
type DatasetColumn struct {
	Field  string `json:"field"` // a key of data.columns in a job file
	Column string `json:"column"`
}

// DatasetJob is a job that created or read a dataset.
type DatasetJob struct {
	ID        string `json:"id"`
	Kind      string `json:"kind"`
	Status    Status `json:"status"`
	Submitted int64  `json:"submitted_ms"`
}
