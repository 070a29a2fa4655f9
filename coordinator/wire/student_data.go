package wire

// StudentData is the data that the cluster holds about one student, from all courses.
type StudentData struct {
	Student  string           `json:"student"` // the full, unmasked ID
	Exported int64            `json:"exported_ms"`
	Answers  []StoredAnswer   `json:"answers"`  // from all datasets, oldest first
	Attempts []Attempt        `json:"attempts"` // from the attempt log, including corrected attempts
	Groups   []StoredGroup    `json:"groups"`
	Features []StoredFeatures `json:"features"`
	Scores   []StoredScores   `json:"scores"`
	// Lost lists the files that were written off and could not be searched.
	Lost []LostFile `json:"lost,omitempty"`
}

// StoredAnswer is an answer in one or more datasets. An answer with several skills has one entry for each skill.
type StoredAnswer struct {
	Time     int64    `json:"time"` // Unix microseconds, or a sequence number if the data has no timestamps
	Order    int64    `json:"order,omitempty"`
	ID       string   `json:"id,omitempty"`
	Item     string   `json:"item"`
	Skill    string   `json:"skill"`
	Correct  bool     `json:"correct"`
	Elapsed  int64    `json:"elapsed_ms,omitempty"`
	Together string   `json:"together,omitempty"`
	Options  uint8    `json:"options,omitempty"`
	FirstTry bool     `json:"first_try,omitempty"`
	Datasets []string `json:"datasets"` // names of the datasets that have the answer
}

// StoredGroup is a value that a student has or had in a group column.
type StoredGroup struct {
	Dataset string `json:"dataset"` // the dataset's name
	Column  string `json:"column"`
	Value   string `json:"value"`
}

// StoredFeatures are a student's rows in a feature set.
type StoredFeatures struct {
	Pipeline string        `json:"pipeline"`
	Set      string        `json:"set"`
	Created  int64         `json:"created_ms"`
	Tables   []FeatureRows `json:"tables"`
}

// StoredScores are a student's scores in one job.
type StoredScores struct {
	Job     string        `json:"job"`
	Model   string        `json:"model"`
	Version int           `json:"version"`
	At      int64         `json:"at_ms"`
	Skills  []StoredScore `json:"skills"`
}

// StoredScore is a student's score on one skill. Values that the job did not compute are absent.
type StoredScore struct {
	Skill    string   `json:"skill"`
	P        *float32 `json:"p,omitempty"`
	Mastery  *float32 `json:"mastery,omitempty"`
	Mastered string   `json:"mastered,omitempty"`
	Status   string   `json:"status,omitempty"`
	Answers  int64    `json:"answers"`
	LastID   string   `json:"last_id,omitempty"`
	LastTime int64    `json:"last_time_ms,omitempty"`
	Done     *bool    `json:"done,omitempty"`
	Known    *float64 `json:"known,omitempty"`
	Stuck    *bool    `json:"stuck,omitempty"`
}
