package wire

// Replies of the part of the API that is about students.
//
//	GET  /v1/students?limit=N&after=ID                 StudentsReply
//	GET  /v1/students/{student}?limit=N&before=AT      StudentView
//	POST /v1/students/{student}/next       NextRequest NextReply
//	POST /v1/students/standing             StandingsRequest StandingsReply

// StudentsReply is a page of the students who have answered something, in the order of their masked ids.
type StudentsReply struct {
	Students []StudentSummary `json:"students"`
	Next     string           `json:"next,omitempty"` // the parameter after of the next page; empty: this is the last one
}

// StudentSummary is a student in a list.
type StudentSummary struct {
	ID      string `json:"id"`      // masked: the keyed hash that the audit trail has, too
	Answers uint64 `json:"answers"` // how many the student has given
	Last    int64  `json:"last_us"` // time of the last one, in microseconds since 1970
}

// StudentView is where a student stands, and a page of what the student has answered.
type StudentView struct {
	Student  string             `json:"student"`
	Masked   string             `json:"masked,omitempty"`      // the id in lists and in the audit trail
	Answers  uint64             `json:"answers"`               // how many the student has given
	FromData uint64             `json:"from_data,omitempty"`   // how many of these come from the data that the model was trained on
	Model    *ServedModel       `json:"model"`                 // null: none answered, and why says why
	P        map[string]float64 `json:"p,omitempty"`           // P(correct) of the next question on each skill
	At       string             `json:"at"`                    // the time that P is for, if nothing is practised until then
	Beyond   bool               `json:"beyond_data,omitempty"` // too few training answers followed so long a pause: P is only a guess
	Next     *Advice            `json:"next,omitempty"`        // the skill to practise next
	Mastery  map[string]Mastery `json:"mastery,omitempty"`
	History  []StudentAnswer    `json:"history"`         // the newest first
	Older    uint64             `json:"older,omitempty"` // the parameter before of the next page; absent: this is the last one
	Why      string             `json:"why,omitempty"`   // why no model answered

	// BeyondSkills are the skills whose P is only a guess, because too few training answers followed so long a pause on one skill.
	BeyondSkills []string `json:"beyond_data_skills,omitempty"`
	// MasteredRight is the share of the next answers on a mastered skill that is right, or more; absent: the model promises none.
	MasteredRight float64 `json:"mastered_right,omitempty"`
}

// StudentAnswer is an answer that a student has given.
type StudentAnswer struct {
	At      uint64   `json:"at"` // place among the student's answers, from 0
	Skill   string   `json:"skill"`
	Item    string   `json:"item,omitempty"`
	Correct bool     `json:"correct"`
	Time    int64    `json:"time_us"`              // in microseconds since 1970
	Elapsed int64    `json:"elapsed_ms,omitempty"` // response time
	P       *float64 `json:"p,omitempty"`          // P(correct) just before the answer; absent: the model says nothing
	Mastery *float64 `json:"mastery,omitempty"`    // of the answer's skill, just after it; absent: the model says nothing
	Source  string   `json:"source,omitempty"`     // data: the data that the model was trained on; absent: it is an attempt
}

// SourceData is the source of an answer that is no attempt.
const SourceData = "data"

// StandingsRequest asks where each student of a class stands.
type StandingsRequest struct {
	Students []string `json:"students"` // up to 100 ids
	// At is the date that P is for, such as 2027-06-14, if nothing is practised until then. The default is now.
	At   string `json:"at,omitempty"`
	Zone string `json:"zone,omitempty"` // time zone in which the date begins, such as Europe/Berlin; the default is UTC
}

// StandingsReply has the students in the order of the request.
type StandingsReply struct {
	Students []StudentStanding `json:"students"`
	At       string            `json:"at,omitempty"` // the time that P is for
}

// StudentStanding is where a student stands.
type StudentStanding struct {
	Student string             `json:"student"`
	Answers uint64             `json:"answers"`     // how many the student has given
	Model   *ServedModel       `json:"model"`       // null: none answered, and why says why
	P       map[string]float64 `json:"p,omitempty"` // P(correct) of the next question on each skill
	Next    *Advice            `json:"next,omitempty"`
	Mastery map[string]Mastery `json:"mastery,omitempty"`
	Why     string             `json:"why,omitempty"`
	Beyond  bool               `json:"beyond_data,omitempty"` // the training data have too few pauses as long as this student's: P is only a guess

	BeyondSkills []string `json:"beyond_data_skills,omitempty"` // see StudentView
}

// NextRequest asks which question a student should get next. Exactly one of Skills and Items is needed.
type NextRequest struct {
	Skills   []string            `json:"skills,omitempty"`   // skills that may be asked
	Items    []Question          `json:"items,omitempty"`    // items that may be asked, each with its skill
	Target   float64             `json:"target,omitempty"`   // wanted P(correct); 0.75 without it
	After    map[string][]string `json:"after,omitempty"`    // skills that must be mastered before a skill is asked
	Mastered float64             `json:"mastered,omitempty"` // mastery from which on a skill counts as mastered; without it what the model promises, or else 0.8
	// At is a date for which the student prepares, as 2027-06-14. The question with the lowest P(correct) at that time then
	// comes first, unless Target says otherwise.
	At   string `json:"at,omitempty"`
	Zone string `json:"zone,omitempty"` // time zone in which the date begins, such as Europe/Berlin; UTC without it
	// MaxConsecutive is the maximum number of consecutive answers on one skill while other skills may be asked; 5 without it.
	MaxConsecutive int `json:"max_consecutive,omitempty"`
}

// NextReply is the question that a student should get next, and why.
type NextReply struct {
	Student    string         `json:"student"`
	Model      ServedModel    `json:"model"`
	Next       *AskedQuestion `json:"next"`                  // null: none of the list may be asked, and reason says why
	Target     float64        `json:"target"`                // wanted P(correct)
	Considered int            `json:"considered"`            // questions of the list that may be asked now
	Recent     int            `json:"recent,omitempty"`      // questions that are left out since the student was asked them lately
	Blocked    []BlockedSkill `json:"blocked,omitempty"`     // skills of the list that must wait for others
	Unknown    []string       `json:"unknown,omitempty"`     // skills of the list that the model does not know
	Reason     string         `json:"reason"`                // in words
	At         string         `json:"at,omitempty"`          // the time that P is for, where the request has a date
	Beyond     bool           `json:"beyond_data,omitempty"` // as in StudentView, or the skill of Next is one of its BeyondSkills
}

// AskedQuestion is a question with what the model expects of the answer.
type AskedQuestion struct {
	Question
	P float64 `json:"p"` // P(correct)
}

// BlockedSkill is a skill that is not asked yet, since others come first.
type BlockedSkill struct {
	Skill string        `json:"skill"`
	Needs []NeededSkill `json:"needs"` // those that are not mastered yet
}

// NeededSkill is a skill that must be mastered before another is asked.
type NeededSkill struct {
	Skill   string   `json:"skill"`
	Mastery *float64 `json:"mastery"` // now; null: the model does not know the skill
	// Mastered is that of Mastery, where it decides.
	Mastered string `json:"mastered,omitempty"`
}
