package wire

// StepRequest is the body of a replica's POST /v1/step. It has consecutive attempts from one student's log. A replica
// caches knowledge states and may evict them at any time. If it lacks the state before From, it responds with status
// 409 and StepReply.Need. A request without attempts asks for the prediction at From.
type StepRequest struct {
	Student  string        `json:"student"`
	From     uint64        `json:"from"` // position of the first of Attempts in the student's log, starting at 0
	Attempts []StepAttempt `json:"attempts"`
	Ask      []Question    `json:"ask,omitempty"` // questions to predict after the attempts
	// At is when the questions will be asked, in Unix milliseconds; 0 means right after the last answer. Planned means
	// that At is a future date that the student is preparing for. The prediction then ignores the pace of the last
	// answers, and never rises merely because time passes.
	At      int64 `json:"at_ms,omitempty"`
	Planned bool  `json:"planned,omitempty"`
	// Brief allows the response to omit P, Mastery.Moved, and the BeyondSkills that are not in Ask.
	Brief bool `json:"brief,omitempty"`
	// OmitP allows the response to omit P. Unlike Brief, it keeps Mastery.Moved.
	OmitP bool `json:"omit_p,omitempty"`
	// OmitNext keeps a replica of the previous release from recommending a skill, for which it reads Overused and Seed.
	OmitNext bool   `json:"omit_next,omitempty"`
	Overused string `json:"overused,omitempty"`
	Seed     string `json:"seed,omitempty"`
	// Masteries lists the normalised names of the skills whose mastery is needed. The response may omit other skills.
	// Nil means all skills.
	Masteries []string `json:"masteries,omitzero"`
	// Recall is the number of answers before From that the replica should also report on, from its cache.
	// StepReply.Before and StepReply.After then start with those answers. If they are no longer cached, the replica
	// responds with status 409.
	Recall uint64 `json:"recall,omitempty"`
	// Skip is the number of first Attempts that are sent only to rebuild the state. StepReply.Before, BeforeUncorrected, After and
	// MasteredBefore omit them. It cannot be combined with Recall.
	Skip uint64 `json:"skip,omitempty"`
	// Learned is the hash of the blob with the online updates of item difficulty since the deployment. See
	// QuestionSums.
	Learned string `json:"learned,omitempty"`
	// Uncorrected requests predictions without the online updates of item difficulty. Such requests have a lower
	// priority than others.
	Uncorrected bool `json:"uncorrected,omitempty"`
	// AlsoUncorrected requests StepReply.BeforeUncorrected and StepReply.MasteredBefore in addition to the usual fields.
	AlsoUncorrected bool `json:"also_uncorrected,omitempty"`
	// Unfinished lists practised skills that are not done or are in doubt after errors, and so must not be reported as learned or due for review. See
	// ModelManifest.ConfirmsProgress.
	Unfinished []string `json:"unfinished,omitempty"`
}

// Question is a question that a student may be asked.
type Question struct {
	Skill string `json:"skill"`
	Item  string `json:"item,omitempty"` // empty means any item of the skill
	// Skills lists the skills of an item that has several. A request may then omit skill, and the response sets it to the
	// skill for which the item was chosen.
	Skills SkillList `json:"skills,omitempty"`
}

// StepAttempt is one answer.
type StepAttempt struct {
	Skill   string `json:"skill"`
	Correct bool   `json:"correct"`
	Item    string `json:"item,omitempty"`
	Elapsed int64  `json:"elapsed_ms,omitempty"`
	// Answered is the time of the answer, in Unix microseconds; 0 if unknown.
	Answered int64 `json:"answered_us,omitempty"`
	// Simultaneous means that the answer was submitted together with the previous answer, so neither outcome was known
	// when the other question was asked.
	Simultaneous bool `json:"simultaneous,omitempty"`
	// Retry means that the network reads the answer, but that it is no evidence of mastery. See ModelManifest.ConfirmsProgress.
	Retry bool `json:"retry,omitempty"`
}

// Step returns the fields of the attempt that a replica needs. It does not set Answered or Simultaneous.
func (a *Attempt) Step() StepAttempt {
	return StepAttempt{Skill: a.Skill, Correct: a.Correct, Item: a.Item, Elapsed: a.Elapsed}
}

// StepReply is the model's prediction after the attempts. It depends only on the student's log: the same log yields a
// bit-identical response, whatever the replica has cached.
//
// A replica writes the long fields (before, after, p, mastery) last, each on its own line that starts with a comma, and
// puts the closing brace on the last line. A gateway can therefore forward these fields without parsing them. A
// response with any other JSON layout is still valid.
type StepReply struct {
	Position uint64             `json:"position"` // number of attempts that P is based on: From + len(Attempts)
	P        map[string]float64 `json:"p,omitempty"`
	Next     string             `json:"next,omitempty"` // the recommended next skill
	NextP    float64            `json:"next_p,omitempty"`
	// Before has the P(correct) of each attempt's skill just before the attempt. It is -1 if the model has no
	// prediction: for the first attempt of a window, as in training, and for an unknown skill. Live metrics exclude
	// these attempts.
	Before []float64 `json:"before,omitempty"`
	// BeforeUncorrected is what Before would be if the request had Uncorrected set. See StepRequest.AlsoUncorrected.
	BeforeUncorrected []float64 `json:"before_uncorrected,omitempty"`
	// After has the mastery of each attempt's skill just after the attempt. It is nil if the model does not report
	// mastery.
	After []float64 `json:"after,omitempty"`
	// Asked has the P(correct) of each question in Ask, or -1 if the model has no prediction for an unknown skill.
	Asked []float64 `json:"asked,omitempty"`
	// AskedUnknown has the indexes in Ask of the questions whose skill the model does not know. Some kinds of model
	// still predict these questions.
	AskedUnknown []int `json:"asked_unknown,omitempty"`
	// Beyond means that the pause between the last answer and At is longer than the training data supports.
	Beyond bool `json:"beyond,omitempty"`
	// BeyondSkills lists the skills for which the pause since the last answer on the skill is longer than the training
	// data supports.
	BeyondSkills []string `json:"beyond_skills,omitempty"`
	// Timeless means that the model ignores the times of answers. It is set only if the request had Planned set.
	Timeless bool `json:"timeless,omitempty"`
	// Recalled echoes StepRequest.Recall. It is absent if the replica's release does not support Recall.
	Recalled uint64 `json:"recalled,omitempty"`
	// Skipped echoes StepRequest.Skip. It is absent if the replica's release does not support Skip, and has omitted nothing.
	Skipped uint64 `json:"skipped,omitempty"`
	// Unknown counts the attempts whose skill the model does not know. They advance the position, but have no other
	// effect.
	Unknown int `json:"unknown,omitempty"`
	// Mastery has the skills that the student has practised, by name. It is nil if the model does not report mastery.
	Mastery map[string]Mastery `json:"mastery,omitempty"`
	// Learned is the position in the attempt log up to which live answers have been used to update item difficulty; 0
	// if there are no updates.
	Learned uint64 `json:"learned,omitempty"`
	// Uncorrected confirms that the request had Uncorrected set and that the replica supports it.
	Uncorrected bool `json:"uncorrected,omitempty"`
	// MasteredRight is the promised minimum fraction of correct answers on a mastered skill; 0 if the model makes no
	// promise.
	MasteredRight float64 `json:"mastered_right,omitempty"`
	// MasteredBefore reports, for each attempt, whether its skill counted as mastered after the previous answer on that
	// skill. It is set only if the request had Uncorrected or AlsoUncorrected set, and the model has a MasteryPromise.
	MasteredBefore []bool `json:"mastered_before,omitempty"`
	// Need is set with status 409. It is the position at which the request must start, which is the start of a window.
	Need uint64 `json:"need,omitempty"`
	// Has is set with status 409. It is the position of the replica's cached state for the student, or 0 if there is
	// none. If Has is before From, the request may start at Has instead of Need.
	Has uint64 `json:"has,omitempty"`
}

// Mastery is a student's demonstrated command of a skill. Unlike P(correct), it never falls after a correct answer,
// never rises after an incorrect answer, and is not affected by answers on other skills.
type Mastery struct {
	P     float64       `json:"p"`               // the mastery value: P(correct) as of the last answer that changed the value
	Moved []MasteryMove `json:"moved,omitempty"` // the last few answers that changed the value, oldest first
	// Status is "learning", "learned" or "due for review". It uses the fitted thresholds if the model has them, and a
	// threshold of 0.8 otherwise.
	Status  string `json:"status,omitempty"`
	Answers int    `json:"answers,omitempty"` // number of answers on the skill
	Correct int    `json:"correct,omitempty"` // number of correct answers on the skill
	// Mastered is "yes", "not yet", "too few answers to say" or "the data support no promise". It is absent if the job
	// file has no mastered section.
	Mastered string `json:"mastered,omitempty"`
	// Lapsed means that the skill is no longer mastered only because of a pause: the student has not answered
	// incorrectly since mastering it.
	Lapsed bool `json:"lapsed,omitempty"`
}

// MasteryMove is an answer that changed a mastery.
type MasteryMove struct {
	At uint64  `json:"at"` // position of the answer in the student's log, from 0
	By float64 `json:"by"` // the change in mastery: positive after a correct answer, negative after an incorrect answer
}
