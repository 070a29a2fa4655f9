package wire

// HTTP routes for students:
//
//	GET  /v1/students?limit=N&after=ID                 StudentsReply
//	GET  /v1/students/{student}?limit=N&before=AT      StudentView
//	POST /v1/students/{student}/next       NextRequest NextReply
//	POST /v1/students/standing             StandingsRequest StandingsReply

// StudentsReply is one page of the students with recorded answers, ordered by masked id.
type StudentsReply struct {
	Students []StudentSummary `json:"students"`
	Next     string           `json:"next,omitempty"` // pass as the after parameter to get the next page; empty on the last page
}

// StudentSummary is a student in a list.
type StudentSummary struct {
	ID      string `json:"id"`      // masked id: the keyed hash that the audit trail also uses
	Answers uint64 `json:"answers"` // number of answers that the student has given
	Last    int64  `json:"last_us"` // time of the last answer, in Unix microseconds
}

// StudentView is a student's knowledge state and one page of the student's answers.
type StudentView struct {
	Student  string             `json:"student"`
	Masked   string             `json:"masked,omitempty"`      // the masked id that lists and the audit trail use
	Answers  uint64             `json:"answers"`               // number of answers that the student has given
	FromData uint64             `json:"from_data,omitempty"`   // how many of the answers come from the model's training data
	Model    *ServedModel       `json:"model"`                 // null if no model responded; the field why then gives the reason
	P        map[string]float64 `json:"p,omitempty"`           // P(correct) of the next question on each skill
	At       string             `json:"at"`                    // the time of the prediction, assuming no practice until then
	Beyond   bool               `json:"beyond_data,omitempty"` // true if the prediction is unreliable, because the student's pause is longer than the training data covers
	Next     *Advice            `json:"next,omitempty"`        // the skill to practise next
	Mastery  map[string]Mastery `json:"mastery,omitempty"`
	History  []StudentAnswer    `json:"history"`         // newest first
	Older    uint64             `json:"older,omitempty"` // pass as the before parameter to get the next page; absent on the last page
	Why      string             `json:"why,omitempty"`   // why no model responded

	// BeyondSkills lists the skills whose prediction is unreliable, because the student has not practised them for
	// longer than the training data covers.
	BeyondSkills []string `json:"beyond_data_skills,omitempty"`
	// MasteredRight is the promised minimum fraction of correct answers on a mastered skill; absent if the model makes no
	// promise.
	MasteredRight float64 `json:"mastered_right,omitempty"`
	// Stuck lists the skills on which the student has many answers and shows no progress.
	Stuck []string `json:"stuck,omitempty"`
	// Progress is present if the request has the parameter progress=true.
	Progress *StudentProgress `json:"progress,omitempty"`
	// Reviews lists the skills that are due for review, the most urgent first. It needs progress=true or fields=reviews.
	Reviews []string `json:"reviews,omitempty"`

	Work *StudentWork `json:"work,omitempty"` // present if the request has the parameter work

	// Excluded is the number of further answers that do not count, because their question had a wrong key. It omits the
	// exported answers that a run has already left out.
	Excluded int `json:"excluded,omitempty"`

	Warning string `json:"warning,omitempty"` // why the student's history may be incomplete
}

// StudentAnswer is an answer that a student has given.
type StudentAnswer struct {
	At      uint64   `json:"at"` // position among the student's answers, starting at 0
	Skill   string   `json:"skill"`
	Item    string   `json:"item,omitempty"`
	Correct bool     `json:"correct"`
	Time    int64    `json:"time_us"`              // in microseconds since 1970
	Elapsed int64    `json:"elapsed_ms,omitempty"` // response time
	P       *float64 `json:"p,omitempty"`          // P(correct) just before the answer; absent if the model has no prediction
	Mastery *float64 `json:"mastery,omitempty"`    // mastery of the answer's skill just after the answer; absent if the model has no prediction
	Source  string   `json:"source,omitempty"`     // "data" for an answer from the model's training data; absent for a live attempt

	ID       string    `json:"id,omitempty"`        // the attempt's id; absent for an answer from the training data
	Skills   SkillList `json:"skills,omitempty"`    // the skills of an answer that has several
	Options  int       `json:"options,omitempty"`   // as in the attempt
	FirstTry bool      `json:"first_try,omitempty"` // as in the attempt
	Retry    bool      `json:"retry,omitempty"`     // true if the answer repeats an item of the previous submission
}

// SourceData is the StudentAnswer.Source of an answer that comes from the training data rather than the attempt log.
const SourceData = "data"

// StandingsRequest asks for the knowledge state of each student in a class.
type StandingsRequest struct {
	Students []string `json:"students"` // up to 100 ids
	// At is the date to predict for, such as 2027-06-14, assuming no practice until then. The default is now.
	At   string `json:"at,omitempty"`
	Zone string `json:"zone,omitempty"` // time zone of the date, such as Europe/Berlin; the default is UTC
}

// StandingsReply has the students in the order of the request.
type StandingsReply struct {
	Students []StudentStanding `json:"students"`
	At       string            `json:"at,omitempty"` // the time of the prediction
}

// StudentStanding is a student's knowledge state.
type StudentStanding struct {
	Student string             `json:"student"`
	Answers uint64             `json:"answers"`     // number of answers that the student has given
	Model   *ServedModel       `json:"model"`       // null if no model responded; the field why then gives the reason
	P       map[string]float64 `json:"p,omitempty"` // P(correct) of the next question on each skill
	Next    *Advice            `json:"next,omitempty"`
	Mastery map[string]Mastery `json:"mastery,omitempty"`
	Why     string             `json:"why,omitempty"`
	Beyond  bool               `json:"beyond_data,omitempty"` // true if the prediction is unreliable, because the student's pause is longer than the training data covers

	BeyondSkills []string `json:"beyond_data_skills,omitempty"` // see StudentView
	Stuck        []string `json:"stuck,omitempty"`              // see StudentView

	Progress *StudentProgress `json:"progress,omitempty"` // see StudentView
	Reviews  []string         `json:"reviews,omitempty"`  // see StudentView

	Work     *StudentWork `json:"work,omitempty"`     // see StudentView
	Excluded int          `json:"excluded,omitempty"` // see StudentView

	Warning string `json:"warning,omitempty"` // why the student's history may be incomplete
}

// NextRequest asks for a student's next question. Exactly one of Skills and Items is required. If Target, At or
// Mastered is set, the question nearest to the target is chosen instead of the skill that needs practice.
type NextRequest struct {
	Skills   []string            `json:"skills,omitempty"`   // candidate skills
	Items    []Question          `json:"items,omitempty"`    // candidate items, each with its skill
	Target   float64             `json:"target,omitempty"`   // target P(correct); the default is 0.75
	After    map[string][]string `json:"after,omitempty"`    // prerequisites: for each skill, the skills that must be mastered first
	Mastered float64             `json:"mastered,omitempty"` // if set, a skill counts as mastered once its mastery reaches this value, regardless of its status
	// At is a date that the student is preparing for, such as 2027-06-14. Unless Target is set, the question with the
	// lowest P(correct) on that date is chosen.
	At   string `json:"at,omitempty"`
	Zone string `json:"zone,omitempty"` // time zone of the date, such as Europe/Berlin; the default is UTC
	// MaxConsecutive is the maximum number of consecutive answers on one skill while other skills are eligible. The
	// default is 5.
	MaxConsecutive int `json:"max_consecutive,omitempty"`
	// Ordered is true if the order of the candidates is the curriculum, and false if the order of the training data is. The
	// default is true for a model that has a starter version.
	Ordered *bool `json:"ordered,omitempty"`
}

// NextReply is the recommended next question for a student, with the reason.
type NextReply struct {
	Student    string         `json:"student"`
	Model      ServedModel    `json:"model"`                 // has version 0 if no model is serving
	Next       *AskedQuestion `json:"next"`                  // null if no question is eligible; reason explains why
	Target     float64        `json:"target"`                // target P(correct)
	Considered int            `json:"considered"`            // number of eligible questions
	Recent     int            `json:"recent,omitempty"`      // number of questions skipped because the student was asked them recently
	Blocked    []BlockedSkill `json:"blocked,omitempty"`     // candidate skills whose prerequisites are not mastered
	Unknown    []string       `json:"unknown,omitempty"`     // candidate skills that the model does not know
	Reason     string         `json:"reason"`                // human-readable explanation
	At         string         `json:"at,omitempty"`          // the time of the prediction, if the request has a date
	Beyond     bool           `json:"beyond_data,omitempty"` // true if the prediction is unreliable, because the student has not practised at all, or not this skill, for longer than the training data covers

	// Known is the probability that the student knows the chosen question's skill. It is absent if the request has the
	// field target, at or mastered.
	Known *float64 `json:"known,omitempty"`
	Stuck []string `json:"stuck,omitempty"` // the candidate skills on which the student has many answers and shows no progress

	// Purpose is "start", "practice", "extra", "stuck", "prerequisite", "refresh", "review" or "target". It is absent if
	// next is null.
	Purpose Purpose `json:"purpose,omitempty"`
	// Finished is true if all skills of the candidates are done, and the model advises no extra practice.
	Finished bool `json:"finished"`
	// Cycle lists skills that block each other: each needs the following skill, and the last needs the first.
	Cycle []string `json:"cycle,omitempty"`

	Warning string `json:"warning,omitempty"` // why the student's history may be incomplete
}

// AskedQuestion is a question with the model's prediction for it.
type AskedQuestion struct {
	Question
	P float64 `json:"p"` // P(correct)
}

// BlockedSkill is a skill that is not eligible because its prerequisites are not mastered.
type BlockedSkill struct {
	Skill string        `json:"skill"`
	Needs []NeededSkill `json:"needs"` // the prerequisites that are not mastered yet
}

// NeededSkill is a skill that must be mastered before another is asked.
type NeededSkill struct {
	Skill   string   `json:"skill"`
	Mastery *float64 `json:"mastery"` // the current mastery; null if the model does not know the skill
	// Mastered is "not yet" if the prerequisite is unmet because the model does not report the skill as mastered. It is
	// absent if the mastery value decided.
	Mastered string `json:"mastered,omitempty"`
	// Unproven is true if the student has too few answers, or too many incorrect answers, on the skill for it to count
	// as mastered.
	Unproven bool `json:"unproven,omitempty"`
	// Known is the probability that the student knows the skill, which must reach 0.95. It is absent if the request has
	// the field target, at or mastered.
	Known *float64 `json:"known,omitempty"`
}

// SkillsReply has the display names of a model's skills.
type SkillsReply struct {
	Model  string            `json:"model"`  // empty if the requested model has no version
	Models []string          `json:"models"` // all models that receive traffic, after the default model, which may be stopped
	Names  map[string]string `json:"names"`  // by skill; skills without a display name are omitted
}
