package dataplane

// Attempt is an answer as the cluster's own attempt log has it.
type Attempt struct {
	ID      string `json:"id"`
	Student string `json:"student"` // as the application writes it; empty: she is forgotten
	Item    string `json:"item,omitempty"`
	Skill   string `json:"skill"`
	Correct bool   `json:"correct"`
	Time    int64  `json:"time_us,omitempty"`
	Elapsed int64  `json:"elapsed_ms,omitempty"` // 0: unknown
	Seq     uint64 `json:"seq,omitempty"`        // position in the log, from 1
	// Corrects is the Seq of the attempt with the same ID whose place this one takes; 0: it is the first one.
	Corrects uint64 `json:"corrects,omitempty"`
	// Sent is the time that was sent where it can't be right, and Time is when the attempt came in.
	Sent int64 `json:"sent_us,omitempty"`
	// Together identifies the submission that the attempt was a part of; empty: nothing names it.
	Together string `json:"together,omitempty"`
	// Model is the model that the attempt was sent to. It is empty below feature level 16, and if the request named no
	// model while none was deployed.
	Model string `json:"model,omitempty"`
	// Course is that model's course. Empty means the shared log.
	Course string `json:"course,omitempty"`
}

// CourseFilter selects the attempts of one course. The zero value selects the shared log.
type CourseFilter struct {
	Course string `json:"course,omitempty"`
	// HistoryOf names a model that keeps its history. The filter then also selects the attempts that were sent to this
	// model outside the course, and the attempts that name no model.
	HistoryOf string `json:"history_of,omitempty"`
}

// Includes reports whether the filter selects an attempt.
func (f CourseFilter) Includes(a *Attempt) bool {
	return a.Course == f.Course || f.HistoryOf != "" && (a.Model == f.HistoryOf || a.Model == "")
}

// ForeignIDSuffix returns the suffix that a dataset adds to the ID of an attempt from outside its own course. IDs are
// unique only within a course, and an event would otherwise correct an unrelated event with the same ID.
func ForeignIDSuffix(course string) string { return "@" + course }

// Segment is a part of the attempt log in a blob.
type Segment struct {
	First, Last uint64 // Seq of its first and its last attempt
	Hash        string
	Bytes       int64
}

// Forgotten recognises students who have asked to be forgotten.
type Forgotten interface {
	// Has reports whether a student, whose id is as the application writes it, is forgotten.
	Has(student string) bool
	// FindMasked returns the id of a student's record, whose id is masked with the key of a fingerprint; empty:
	// the student is not forgotten.
	FindMasked(mask, masked string) string
}

// ForgottenReason is why an extraction leaves out the rows of a forgotten student.
const ForgottenReason = "the student is forgotten"
