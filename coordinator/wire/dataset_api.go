package wire

// DatasetCounts describes the answers of a data set. An answer under several skills has an event for each, and counts
// once.
type DatasetCounts struct {
	Answers int64 `json:"answers"`
	Right   int64 `json:"right"` // answers that are right
	// From and To are the times of the first and the last answer; 0: times only give an order.
	From       int64             `json:"from_ms,omitempty"`
	To         int64             `json:"to_ms,omitempty"`
	PerStudent AnswersPerStudent `json:"per_student"`
	Months     []AnswersOf       `json:"months"`   // such as "2026-03", in UTC: all from that of From to that of To
	BySkill    []AnswersOf       `json:"by_skill"` // the 1,000 skills with the most answers, these first
}

// AnswersOf counts the answers of a month or a skill.
type AnswersOf struct {
	Name    string `json:"name"`
	Answers int64  `json:"answers"`
	Right   int64  `json:"right"`
}

// AnswersPerStudent says how many answers students have given.
type AnswersPerStudent struct {
	Least  int64           `json:"least"`
	Median int64           `json:"median"`
	Most   int64           `json:"most"`
	Ranges []StudentsRange `json:"ranges"` // 1, 2 to 3, 4 to 7 and so on: all from that of Least to that of Most
}

// StudentsRange counts the students who have given From to To answers, both included.
type StudentsRange struct {
	From     int64 `json:"from"`
	To       int64 `json:"to"`
	Students int64 `json:"students"`
}

// DatasetLineage says where a data set came from, and which jobs have used it.
type DatasetLineage struct {
	Origin   *DatasetOrigin `json:"origin,omitempty"`    // nil: the jobs that made it are deleted
	Jobs     []DatasetJob   `json:"jobs"`                // the 100 newest, these first
	MoreJobs int            `json:"more_jobs,omitempty"` // how many are not in Jobs
}

// DatasetOrigin says how the newest job that made a data set has read it.
type DatasetOrigin struct {
	Job      string          `json:"job"`
	Source   string          `json:"source"` // for people, and without secrets
	Columns  []DatasetColumn `json:"columns"`
	ReadAs   []string        `json:"read_as,omitempty"` // how the source is written, as far as that was recognised
	LeftOut  []LeftOut       `json:"left_out,omitempty"`
	Warnings []string        `json:"warnings,omitempty"`
}

// DatasetColumn says which column of the source has a field of the events.
type DatasetColumn struct {
	Field  string `json:"field"` // a key of data.columns in a job file
	Column string `json:"column"`
}

// DatasetJob is a job that has made or read a data set.
type DatasetJob struct {
	ID        string `json:"id"`
	Kind      string `json:"kind"`
	Status    Status `json:"status"`
	Submitted int64  `json:"submitted_ms"`
}
