package wire

// Requests and replies of the attempts' and the gateway's part of the API.
//
//	POST /v1/students/{student}/attempts  an attempt, or {"attempts": […]}  AttemptsReply
//	PUT  /v1/students/{student}/attempts/{id}  a correction of an attempt     AttemptsReply
//	POST /v1/attempts/seal?after=SEQ      -                                 SealReply
//	GET  /v1/attempts                     -                                 AttemptLog
//	GET  /v1/gateway/status               -                                 GatewayStatus
//	POST /v1/gateway/stats                GatewayReport                     - (a follower's, to the leader)
//	/invocations, /ping, /health, /version                                  a replica's answer
//
// Which model is asked is said by the header Cohort-Model or by ?model=NAME; it
// may be left out: the default model answers then.

// HeaderModel names the model that a request is for.
const HeaderModel = "Cohort-Model"

// HeaderDegraded is set, to "true", on answers of a gateway that has not heard of
// a leader for ten seconds and goes on by the last routes it knows.
const HeaderDegraded = "Cohort-Degraded"

// AttemptLog is where the attempt log stands.
type AttemptLog struct {
	Last   uint64 `json:"last"`      // Seq of the newest attempt; 0: none
	Sealed uint64 `json:"sealed"`    // Seq of the last one in a segment; those after it are in the state
	Known  int    `json:"known"`     // sealed attempts whose ids are still in the state
	Oldest int64  `json:"oldest_ms"` // when the first one that is not sealed came in; 0: all are sealed
	Time   int64  `json:"time_us"`   // the latest time given to an attempt without one
	// Lost is how many places of the log are in segments that were written off.
	Lost uint64 `json:"lost,omitempty"`
}

// AttemptPosition is where an attempt stands in the log.
type AttemptPosition struct {
	Seq   uint64 `json:"seq"`
	Index uint64 `json:"index"` // of the command that brought it; 0 once it is sealed
}

// AttemptsReply says what became of attempts, and what the model says after the
// last of them.
type AttemptsReply struct {
	Student  string             `json:"student"`
	Accepted int                `json:"accepted"` // attempts now in the log, those sent before among them
	Model    *ServedModel       `json:"model"`    // null: none answered; Why says why
	P        map[string]float64 `json:"p,omitempty"`
	Next     *Advice            `json:"next,omitempty"`
	Mastery  map[string]Mastery `json:"mastery,omitempty"` // of the skills that the student has met
	Why      string             `json:"why,omitempty"`
	// Unknown lists the skills of the request that the model does not know. Their attempts are stored too.
	Unknown []string `json:"unknown,omitempty"`
	// BeyondSkills is as in StudentView. After a holiday, it has the skills that the student has not practised again.
	BeyondSkills []string `json:"beyond_data_skills,omitempty"`
	// WrongClock has the ids of attempts whose time_us can't be right: before 1990, or in the future. They count as
	// answered when they came in.
	WrongClock []string `json:"wrong_clock,omitempty"`
}

// ServedModel is who answered.
type ServedModel struct {
	Name    string `json:"name"`
	Version int    `json:"version"`
	// Learned is the position in the log of attempts up to which live answers correct the predictions of questions;
	// absent: the model answers as it was trained.
	Learned uint64 `json:"learned,omitempty"`
}

// Advice is the skill to be asked next, and P(correct) of it.
type Advice struct {
	Skill string  `json:"skill"`
	P     float64 `json:"p"`
}

// SealReply lists sealed segments, in order, without gaps.
type SealReply struct {
	Segments []AttemptSegment `json:"segments"`
}

// LiveWindow is what one gateway saw of a version lately, so that what several
// saw can be added up.
type LiveWindow struct {
	Since     int64   `json:"since_ms"`
	Requests  int64   `json:"requests"`
	Errors    int64   `json:"errors"`
	Latency   []int64 `json:"latency"` // counts by bucket of the gateway's histogram
	Predicted float64 `json:"predicted"`
	Right     int64   `json:"right"`
	Answers   int64   `json:"answers"`
	// ByProbability has the same answers by what was predicted for them; nil: the gateway is of a
	// release that does not count them.
	ByProbability *AnswerCounts `json:"by_probability,omitempty"`
}

// GatewayReport is what a gateway tells the leader each second, and as soon as a replica does not answer.
type GatewayReport struct {
	Gateway string                        `json:"gateway"` // coordinator's id
	Models  map[string]map[int]LiveWindow `json:"models"`  // by model and version
	// Silent are addresses of replicas that did not answer a request.
	Silent []string `json:"silent,omitempty"`
}

// GatewayStatus is how a gateway fares.
type GatewayStatus struct {
	Gateway  string         `json:"gateway"`
	Degraded bool           `json:"degraded"`
	Leader   bool           `json:"leader"`
	Silence  float64        `json:"silence_s"` // since it last heard of a leader
	Models   []GatewayModel `json:"models"`
}

// GatewayModel is a model that a gateway routes to.
type GatewayModel struct {
	Model    string           `json:"model"`
	Routes   []Route          `json:"routes"`
	Replicas []GatewayReplica `json:"replicas"`
	Live     []LiveStats      `json:"live"`
}

// GatewayReplica is a replica as a gateway sees it.
type GatewayReplica struct {
	Version     int    `json:"version"`
	Addr        string `json:"addr"`
	Outstanding int64  `json:"outstanding"`
	Shunned     bool   `json:"shunned,omitempty"` // it failed a moment ago and is asked last
}
