package dataplane

// Attempt is an answer in the cluster's attempt log.
type Attempt struct {
	ID      string `json:"id"`
	Student string `json:"student"` // the application's unmasked ID; empty if the student was erased
	Item    string `json:"item,omitempty"`
	Skill   string `json:"skill"`
	Correct bool   `json:"correct"`
	Time    int64  `json:"time_us,omitempty"`
	Elapsed int64  `json:"elapsed_ms,omitempty"` // 0 if unknown
	Seq     uint64 `json:"seq,omitempty"`        // position in the log, starting at 1
	// Corrects is the Seq of the earlier attempt with the same ID that this attempt replaces, or 0 if there is none.
	Corrects uint64 `json:"corrects,omitempty"`
	// Sent is the client's timestamp, and is set only if that timestamp was implausible. Time is then the attempt's
	// arrival time.
	Sent int64 `json:"sent_us,omitempty"`
	// Together identifies the submission that included the attempt. It is empty if unknown.
	Together string `json:"together,omitempty"`
	// Model is the model that the attempt was sent to. It is empty if the request named no model and none was deployed,
	// or if the attempt was logged while the cluster's feature level was below 16.
	Model string `json:"model,omitempty"`
	// Course is the course that Model belongs to. If it is empty, the attempt belongs to the shared log.
	Course string `json:"course,omitempty"`
	// Untimed is true if the client sent no plausible time, so that Time is the arrival time. It is never set below
	// feature level 23.
	Untimed bool `json:"untimed,omitempty"`
	// Amends is true if the attempt was sent as a correction, but the log had no attempt with its ID. It may correct an
	// exported answer. It is never set below feature level 23.
	Amends bool `json:"amends,omitempty"`

	// Skills lists the skills of an answer that has several, and Skill is then their combined name. For Options and FirstTry, see
	// Event. These three fields are never set below feature level 24.
	Skills   SkillList `json:"skills,omitempty"`
	Options  uint8     `json:"options,omitempty"`
	FirstTry bool      `json:"first_try,omitempty"`
}

// CourseFilter selects the attempts of one course. The zero value selects the shared log.
type CourseFilter struct {
	Course string `json:"course,omitempty"`
	// HistoryOf is an optional model name. If it is set, the filter also selects the attempts of other courses that
	// were sent to this model or to no model.
	HistoryOf string `json:"history_of,omitempty"`
}

// Includes reports whether the filter selects an attempt.
func (f CourseFilter) Includes(a *Attempt) bool {
	return a.Course == f.Course || (f.HistoryOf != "" && (a.Model == f.HistoryOf || a.Model == ""))
}

// ForeignIDSuffix returns the suffix that a dataset adds to the ID of an attempt from another course. IDs are unique
// only within a course, so without the suffix the attempt could be mistaken for a correction of an unrelated attempt.
func ForeignIDSuffix(course string) string { return "@" + course }

// Segment is a range of the attempt log that is stored in one blob.
type Segment struct {
	First, Last uint64 // Seq of the first and the last attempt
	Hash        string
	Bytes       int64
}

// Forgotten recognises erased students.
type Forgotten interface {
	// Has reports whether the student with the given unmasked ID has been erased.
	Has(student string) bool
	// FindMasked returns the ID of a student's erasure record, or "" if the student has not been erased. masked is the
	// student's masked ID, and mask is the fingerprint of the key that masked it.
	FindMasked(mask, masked string) string
}

// ForgottenReason is the reason that an extraction records for omitting the rows of an erased student.
const ForgottenReason = "the student is forgotten"
