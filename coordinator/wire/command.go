package wire

import (
	"encoding/json"
	"strings"

	"cohort/coordinator/jobfile"
)

// FeatureLevel is the highest level of commands and formats that this binary knows. A
// leader proposes no command above the level that the state holds, and what a release
// before could not read is written only where View.Level() is at least the level that it
// came with (coordinator/cluster/state/DESIGN.md, "A new feature level").
const FeatureLevel = 22

// LevelClockRecovery is the feature level from which the times of attempts and schedules follow a clock that is set back.
const LevelClockRecovery = 22

// LevelVersions is the feature level from which on workers report the versions of stages
// that they run.
const LevelVersions = 5

// LevelDefaultModel is the feature level from which on somebody may say which model answers requests
// that name none.
const LevelDefaultModel = 9

// LevelCorrections is the feature level from which on an attempt can be corrected, and the log takes a request whole or
// not at all.
const LevelCorrections = 10

// LevelSenders is the feature level from which on the command that appends attempts says who sent them, so that audit
// trails sum them, and trails may begin later than with their first line.
const LevelSenders = 11

// LevelLiveCounts is the feature level from which on the live answers are counted by what was predicted for them.
const LevelLiveCounts = 12

// LevelScaling is the feature level from which on a version that is deployed can get other settings and more or fewer replicas.
const LevelScaling = 12

// LevelRunTimes is the feature level from which on stages keep when they ran.
const LevelRunTimes = 13

// LevelExternal is the feature level from which on the cluster keeps what other programs have made: their versions of
// models, and journals.
const LevelExternal = 14

// LevelSafeguards is the first feature level at which the state records rolled-back versions, incomplete backups, blobs
// that were written off, and the compute capability of each GPU.
const LevelSafeguards = 15

// LevelCourses is the first feature level at which an attempt is stored with the model that it was sent to, and with
// that model's course.
const LevelCourses = 16

// LevelScale is the first feature level with the formats that keep the cost of erasure and of live item statistics
// independent of the length of the attempt log.
const LevelScale = 17

// levelOf is the feature level that a graph of stages needs: coordinators below 3
// know neither fans nor a model as an input, those below 4 no elastic stages, and
// would run them as they stand.
func levelOf(stages []Stage) int {
	level := 1
	for _, s := range stages {
		if s.Run == jobfile.Elastic {
			return 4
		}
		if s.Fan || s.Of != "" {
			level = 3
		}
		for _, from := range s.Inputs {
			if strings.HasPrefix(from, ModelInput) {
				level = 3
			}
		}
	}
	return level
}

// ModelInput begins an input that is the weights of a model in production.
const ModelInput = "@"

// Level is that of the job's stages.
func (c SubmitJob) Level() int { return levelOf(c.Stages) }

// Level is that of the run's stages.
func (c StartRun) Level() int { return levelOf(c.Stages) }

// Level is that of the run's stages.
func (c TriggerSchedule) Level() int { return levelOf(c.Stages) }

// Level is that of the run's stages.
func (c StepBackfill) Level() int { return levelOf(c.Stages) }

// Envelope is what a Raft log entry holds, as JSON.
type Envelope struct {
	Number  Number          `json:"n"`
	Version int             `json:"v"`              // of the body's shape
	Time    int64           `json:"t"`              // the leader's clock, Unix milliseconds
	Actor   string          `json:"actor"`          // who asked: a user, a node, "leader"
	From    string          `json:"from,omitempty"` // the address that the request came from; from feature level 7 on
	Request string          `json:"rid,omitempty"`  // request id: a repeated one gives the first answer
	Body    json.RawMessage `json:"body,omitempty"` // one of the structs below

	// Needs is the feature level of what the body holds, where that is above the
	// number's; for the one who proposes.
	Needs int `json:"-"`
}

// RegisterNode makes a worker known, or known again under a new session. Tasks
// held under an older session of the node go back to pending.
type RegisterNode struct {
	Node Node `json:"node"`
}

// SetNodeStatus drains, revives or writes off a node. A node that goes down
// loses its tasks to pending with CauseNode.
type SetNodeStatus struct {
	Node       string     `json:"node"`
	Session    string     `json:"session"` // empty: whichever is current
	Status     NodeStatus `json:"status"`
	Reason     string     `json:"reason"`
	CheckIndex uint64     `json:"check_index,omitempty"`
}

// SubmitJob stores a job with its expanded graph. The leader expands; Apply
// only stores, so that a newer binary replays an older log to the same state.
type SubmitJob struct {
	Job    Job     `json:"job"`
	Stages []Stage `json:"stages"`
}

// StopJob ends a job by a person's word.
type StopJob struct {
	Job        string `json:"job"`
	Reason     string `json:"reason"`
	CheckIndex uint64 `json:"check_index,omitempty"`
}

// Placement gives one task to one node.
type Placement struct {
	Task    string    `json:"task"`
	Node    string    `json:"node"`
	Session string    `json:"session"` // refused when the node has another by now
	Granted Resources `json:"granted"`
}

// Assign places tasks. The entry's index is each task's token. With Gang set
// the placements are all tasks of one stage, and a Round is made with the same
// index as its number; either all are placed or none.
type Assign struct {
	Placements []Placement `json:"placements"`
	Gang       bool        `json:"gang"`
}

// TaskResult ends one attempt. It is refused when Token is not the task's
// current one. Error is empty on success.
type TaskResult struct {
	Task    string            `json:"task"`
	Token   uint64            `json:"token"`
	Error   string            `json:"error,omitempty"`
	Cause   Cause             `json:"cause,omitempty"`
	Outputs map[string]string `json:"outputs,omitempty"`
	Result  json.RawMessage   `json:"result,omitempty"`
	Dataset *Dataset          `json:"dataset,omitempty"` // an import's record
	// Features is a features stage's record.
	Features *FeatureSet `json:"features,omitempty"`
	// Evaluation is the record of an evaluate stage, and Version is the record of a register stage. The leader assigns the
	// version's number and signature.
	Evaluation *Evaluation   `json:"evaluation,omitempty"`
	Version    *ModelVersion `json:"version,omitempty"`
}

// ReleaseTasks takes tasks from their holders: a lease that ended, a drain.
// A task whose token is not the one named keeps its holder.
type ReleaseTasks struct {
	Tasks []TokenOf `json:"tasks"`
	Cause Cause     `json:"cause"`
}

// FormRound makes the next round of an elastic stage. It is refused when another
// one was made after the round that it is to follow, or when a member has lost
// its assignment. Without members the stage is adjourned: those of the round
// before save where they stand, and leave.
type FormRound struct {
	Job     string    `json:"job"`
	Stage   string    `json:"stage"`
	After   uint64    `json:"after"`   // number of the round before; 0: none
	Members []TokenOf `json:"members"` // in rank order
	Orderly bool      `json:"orderly"` // see Round
	Lost    int       `json:"lost"`    // members of the round before that are lost
}

// RecallTasks asks for the places of an elastic stage's tasks.
type RecallTasks struct {
	Tasks  []TokenOf `json:"tasks"`
	Reason string    `json:"reason"`
}

// MoveReplica starts another replica on a node, which takes the place of the one named as soon as that
// one ends or is released. Until then both serve.
type MoveReplica struct {
	Replica TokenOf   `json:"replica"`
	Node    string    `json:"node"`
	Session string    `json:"session"` // refused when the node has another by now
	Granted Resources `json:"granted"`
}

// TokenOf names an assignment.
type TokenOf struct {
	Task  string `json:"task"`
	Token uint64 `json:"token"`
}

// PutCheckpoint moves a gang stage's checkpoint pointer. Any member of the
// stage's current round may send it; an older position is ignored.
type PutCheckpoint struct {
	Task       string     `json:"task"`
	Token      uint64     `json:"token"`
	Checkpoint Checkpoint `json:"checkpoint"`
}

// AddStages adds stages to a running graph (fan-outs, backfills).
type AddStages struct {
	Job    string  `json:"job"`
	Stages []Stage `json:"stages"`
}

// SetFeatureLevel raises the feature level once all voters report it.
type SetFeatureLevel struct {
	Level int `json:"level"`
}

// PutPlan commits what a stage will read, before it reads it. Only a stage's first plan is kept; the outcome's ID
// identifies that plan. If the same plan was carried out before, the stage reuses that result and Reused is set.
type PutPlan struct {
	Task  string `json:"task"`
	Token uint64 `json:"token"`
	Plan  string `json:"plan"` // content hash
}

// RetryJob takes a job that has ended up again. Stages that are done stay so,
// but From and all that wait for it are run again; with From empty, only what is
// not done.
type RetryJob struct {
	Job        string `json:"job"`
	From       string `json:"from,omitempty"`
	CheckIndex uint64 `json:"check_index,omitempty"`
}

// Outcome is the result of applying a command. It is the same on every coordinator.
type Outcome struct {
	Index  uint64 `json:"index"`
	Code   Code   `json:"code"`             // empty on success, otherwise an error code; a failed command changes nothing
	Error  string `json:"error,omitempty"`  // one-line error message
	ID     string `json:"id,omitempty"`     // id of the record that was created or changed
	Reused bool   `json:"reused,omitempty"` // for PutPlan: an earlier result was reused
}

// Err returns why the command changed nothing; nil: it was carried out.
func (o Outcome) Err() error {
	if o.Code == OK {
		return nil
	}
	return &Error{Code: o.Code, Message: o.Error}
}

// Code is an error class at the edge: one mapping to HTTP status and exit code.
type Code string

// The codes.
const (
	OK           Code = ""
	CodeInvalid  Code = "invalid"   // 400, exit 1 (2 for flags)
	CodeGate     Code = "gate"      // 412, exit 3
	CodeNotFound Code = "not_found" // 404, exit 4
	CodeMethod   Code = "method"    // 405, exit 1: the page has other methods
	CodeConflict Code = "conflict"  // 409, exit 5
	CodeDenied   Code = "denied"    // 403, exit 6
	// CodeUnauthenticated means that the cluster does not know who asks: 401, exit 6.
	CodeUnauthenticated Code = "unauthenticated"
	CodeTooMany         Code = "too_many"    // 429, exit 7
	CodeNoLeader        Code = "unavailable" // 503, exit 7
	CodeInternal        Code = "internal"    // 500, exit 1
	// CodeRolledBack refuses an unattended request for a version that was rolled back: 409, exit 5.
	CodeRolledBack Code = "rolled_back"
)

// Error is the body of an error response, and a failed Outcome as a Go error.
type Error struct {
	Code    Code   `json:"code"`
	Message string `json:"error"`
	Cluster string `json:"cluster,omitempty"` // name of the cluster that rejected a coordinator
}

func (e *Error) Error() string { return e.Message }
