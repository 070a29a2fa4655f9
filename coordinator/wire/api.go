package wire

import "encoding/json"

// The HTTP API, version 1. Every write takes the header "Cohort-Request-Id";
// every read of state takes ?index=N&wait=30s (a blocking query: answered when
// the answer's index passes N, or the wait is over) and answers with the
// header "Cohort-Index". Errors are Error as JSON. A {job} is an id, a prefix that only its id
// has, or a name, of which the newest job is meant.
//
//	GET  /v1/status                       StatusReply
//	GET  /v1/checkup                      Checkup (of the coordinator that answers)
//	GET  /live                            LiveReply (of the coordinator that answers; it needs no leader)
//	GET  /ready                           ReadyReply (503 without a leader, and while the coordinator is behind)
//	POST /v1/jobs          SubmitRequest  SubmitReply
//	POST /v1/jobs/plan     SubmitRequest  PlanReply
//	GET  /v1/jobs?status=S&search=TEXT&since=D&limit=N  []JobView (newest first, each filter is optional)
//	GET  /v1/jobs?name=NAME&stages=N      []JobView of that name, with stages
//	GET  /v1/jobs/{job}?stages=N|all      JobView (200 stages, those that matter first)
//	GET  /v1/jobs/{job}/predictions?format=F  bytes: Arrow streams, or csv, json or parquet
//	POST /v1/columns ColumnsRequest       ColumnsReply
//	GET  /v1/jobs/{job}/logs?from=SEQ&wait=D  LogsReply
//	POST /v1/jobs/{job}/stop StopRequest  SubmitReply
//	POST /v1/jobs/{job}/retry RetryRequest SubmitReply
//	POST /v1/jobs/{job}/delete, /v1/datasets/{id}/delete DeleteRequest SubmitReply
//	POST /v1/clean CleanRequest           CleanReply
//	GET  /v1/schedules, /v1/schedules/{name}       []ScheduleView, ScheduleView
//	POST /v1/schedules           ScheduleRequest   SubmitReply
//	POST /v1/schedules/{name}/pause CheckRequest   SubmitReply   (also /resume, /delete)
//	POST /v1/schedules/{name}/trigger              TriggerReply
//	POST /v1/schedules/{name}/backfill BackfillRequest SubmitReply
//	POST /v1/schedules/{name}/backfill/{id}/stop StopRequest SubmitReply
//	GET  /v1/studies?limit=N, /v1/studies/{job}    []StudyView, StudyView
//	GET  /v1/nodes, /v1/nodes/{node}      []NodeView, NodeView
//	POST /v1/nodes/{node}/register Node   RegisterReply
//	POST /v1/nodes/{node}/renew RenewRequest RenewReply
//	POST /v1/nodes/{node}/drain           SubmitReply   (also /undrain)
//	GET  /v1/nodes/{node}/tasks?session=S TasksReply (what the worker watches)
//	POST /v1/tasks/result     TaskResult      Outcome
//	POST /v1/tasks/checkpoint PutCheckpoint   Outcome
//	POST /v1/tasks/plan       PutPlan         Outcome
//	POST /v1/tasks/progress   Progress        {}
//	POST /v1/tasks/muster     RoundRequest    {}
//	GET  /v1/datasets, /v1/datasets/{id}  []Dataset, Dataset
//	GET  /v1/datasets/{id}/counts, /lineage DatasetCounts, DatasetLineage
//	GET  /v1/features?all=1               []FeatureSet (without all: each pipeline's newest)
//	GET  /v1/features/{id}                FeatureSetView ({id}: or a pipeline's name, its newest)
//	GET  /v1/features/{id}/students/{student}?cut=US&events=N  StudentFeatures
//	GET  /v1/features/diff?a=ID&b=ID      FeatureDiff
//	HEAD, GET, PUT /v1/blobs/{sha256}     bytes
//	GET  /v1/coordinators                 []Coordinator
//	POST /v1/coordinators/join JoinRequest JoinReply (a coordinator's)
//	POST /v1/coordinators/transfer TransferRequest TransferReply
//	POST /v1/coordinators/{id}/remove     {}
//	POST /v1/upgrade/finish               Upgrade: the feature level rises to what all coordinators know
//	GET  /v1/copies?after=SHA256          []string: a page of the blobs that this coordinator holds itself
//	HEAD, GET, PUT /v1/copies/{sha256}    bytes, of its own store alone

// Header names.
const (
	HeaderRequest = "Cohort-Request-Id"
	HeaderIndex   = "Cohort-Index"
	HeaderActor   = "Cohort-Actor"
	HeaderError   = "Cohort-Error" // the message of an error whose answer has no body, as to HEAD
)

// SubmitRequest carries a job file as the client resolved it: paths of client
// files already replaced by "sha256:HASH" of uploaded blobs.
type SubmitRequest struct {
	Spec string `json:"spec"` // YAML text
}

// SubmitReply answers a write.
type SubmitReply struct {
	ID    string `json:"id"`
	Index uint64 `json:"index"`
}

// PlanReply says what a submit would do.
type PlanReply struct {
	Stages []PlannedStage `json:"stages"`
	Index  uint64         `json:"index"`
}

// Action is what a submit would do with a stage.
type Action string

// The actions. Ask looks at a source for news, and runs when there are any.
const (
	ActionRun   Action = "run"
	ActionReuse Action = "reuse"
	ActionAsk   Action = "ask"
)

// PlannedStage is a stage, what would be done with it, and why.
type PlannedStage struct {
	Stage
	Action Action `json:"action"`
	Why    string `json:"why"`
}

// RetryRequest takes a job up again, from a stage or from what is not done.
type RetryRequest struct {
	From       string `json:"from,omitempty"`
	CheckIndex uint64 `json:"check_index,omitempty"`
}

// StopRequest says why.
type StopRequest struct {
	Reason     string `json:"reason"`
	CheckIndex uint64 `json:"check_index,omitempty"`
}

// Progress is a worker's report of a task: soft state on the leader, refilled
// by the next report.
type Progress struct {
	Task     string   `json:"task"`
	Token    uint64   `json:"token"`
	Message  string   `json:"message,omitempty"` // what it does now, for a person
	Done     int64    `json:"done"`              // of Total units: steps, rows, shards
	Total    int64    `json:"total"`
	Epoch    int      `json:"epoch,omitempty"`
	Epochs   int      `json:"epochs,omitempty"`
	Loss     float64  `json:"loss,omitempty"`          // of the last finished epoch, or so far in the first
	ValidAUC float64  `json:"valid_auc,omitempty"`     // of the last finished epoch
	Norm     float64  `json:"gradient_norm,omitempty"` // L2, of the last step of an epoch, or the last one that was clipped
	Rate     float64  `json:"answers_per_second,omitempty"`
	Lines    []string `json:"lines,omitempty"` // log lines since the last report
	// LengthNote explains Epochs to a person if the training chooses its own length. Epochs can then grow.
	LengthNote string `json:"length_note,omitempty"`

	Membership *Membership `json:"membership,omitempty"` // of an elastic stage's task
}

// RoundRequest is the request of an elastic stage's task that is in no working round: it is
// there, and ready for the next. Soft state of the leader, said again until a
// newer round is known.
type RoundRequest struct {
	Task  string `json:"task"`
	Token uint64 `json:"token"`
	Round uint64 `json:"round"` // newest one that the task knows; 0: none
	// Of a member whose round has broken:
	Steps   int    `json:"steps,omitempty"`   // completed in that round
	Accused string `json:"accused,omitempty"` // task that this one could not reach
}

// Membership is how a task fares among the changing members of its stage.
type Membership struct {
	Round  uint64 `json:"round"`
	Share  int    `json:"sequences_share"` // per mille of a step's answers that it is dealt
	Twice  int    `json:"steps_twice"`     // steps that it had computed, lost with a round, and computed again
	Reload int    `json:"reloads"`         // checkpoints that it read although it had trained already
	// Recoveries count the rounds that a loss ended. Each takes from the last step done
	// before it to the first one after.
	Recoveries int   `json:"recoveries"`
	LastMS     int64 `json:"last_recovery_ms"`
	WorstMS    int64 `json:"worst_recovery_ms"`
}

// AtLeast lays what was known before under a newer report: nothing that a job has
// gone through is forgotten because another took a task over.
func (m Membership) AtLeast(old Membership) Membership {
	if old.Recoveries > m.Recoveries {
		m.Recoveries, m.LastMS = old.Recoveries, old.LastMS
	}
	m.Twice, m.Reload, m.WorstMS = max(m.Twice, old.Twice), max(m.Reload, old.Reload), max(m.WorstMS, old.WorstMS)
	return m
}

// TrainingView is how the members of a job's training fare, as the one that went
// through most tells it.
type TrainingView struct {
	Stage      string       `json:"stage"`
	Round      uint64       `json:"round"`
	Rounds     int          `json:"rounds"` // so far
	Losses     int          `json:"losses"` // members lost so far
	Twice      int          `json:"steps_twice"`
	Reloads    int          `json:"reloads"`
	Recoveries int          `json:"recoveries"`
	LastMS     int64        `json:"last_recovery_ms"`
	WorstMS    int64        `json:"worst_recovery_ms"`
	Members    []MemberView `json:"members"`
}

// MemberView is one member of the newest round.
type MemberView struct {
	Member
	Rank  int `json:"rank"`
	Share int `json:"sequences_share"`
}

// JobView is a job as a person or a program sees it. Result merges the result
// objects of the job's stages, later stages last. What the leader does not know of a
// training, as after a change of leader, is 0 here and absent in JSON.
type JobView struct {
	Job
	Nickname string `json:"nickname,omitempty"` // see Job.NicknameOrDefault
	// Worked is for how many milliseconds a stage of the job ran, Waited for how many none did.
	Worked int64 `json:"worked_ms"`
	Waited int64 `json:"waited_ms"`
	// LengthNote explains Epochs to a person if the training chooses its own length. Epochs can then grow.
	LengthNote string `json:"length_note,omitempty"`

	Epoch    int                        `json:"epoch,omitempty"`
	Epochs   int                        `json:"epochs,omitempty"`
	Loss     float64                    `json:"loss,omitempty"`
	ValidAUC float64                    `json:"valid_auc,omitempty"`
	Rate     float64                    `json:"answers_per_second,omitempty"`
	Progress []Progress                 `json:"progress"` // of running tasks
	Stages   []StageView                `json:"stages,omitempty"`
	Counts   map[Status]int             `json:"stage_counts,omitempty"` // of all stages
	LeftOut  int                        `json:"stages_left_out,omitempty"`
	Training *TrainingView              `json:"training,omitempty"` // of an elastic stage: the one that runs, or ran last
	Result   map[string]json.RawMessage `json:"result"`
}

// StageView is a stage with its tasks.
type StageView struct {
	Stage
	TaskList []Task `json:"task_list"`
	// Parts counts the trials or folds that are parts of this one, where their stages
	// are not listed.
	Parts map[Status]int `json:"parts,omitempty"`
	// Best is the highest value that one of them came to so far.
	Best *float64 `json:"best,omitempty"`
}

// NodeView is a node with what runs on it. Alive is gossip's word. Used is what its tasks were given,
// Machine what its machine really uses; nil: that is not known yet.
type NodeView struct {
	Node
	Alive   bool        `json:"alive"`
	Used    Resources   `json:"used"`
	Machine *MachineUse `json:"machine,omitempty"`
	Tasks   []string    `json:"tasks"`
}

// MachineUse is what all processes of a node's machine use, on average over the last seconds, and what
// the machine has: a node may offer less. It is soft state.
type MachineUse struct {
	Cores       float64 `json:"cores"`
	MemoryBytes int64   `json:"memory_bytes"`
	AllCores    int     `json:"all_cores"`
	AllMemory   int64   `json:"all_memory_bytes"`
	// Of the disk that the data folder is on, for workers. 0: not known.
	Disk     int64 `json:"disk_bytes,omitempty"`
	DiskFree int64 `json:"disk_free_bytes,omitempty"`
}

// LowDisk reports whether so little of a disk is free that its node may soon stop: less than 1 GiB, or 5 %.
func LowDisk(all, free int64) bool { return all > 0 && free < max(1<<30, all/20) }

// RegisterReply tells a worker where the data plane is.
type RegisterReply struct {
	Index   uint64 `json:"index"`
	Stream  string `json:"stream"`                  // NATS URLs with commas between, empty when the lake is the only way
	LeaseMS int64  `json:"lease_ms"`                // length of a lease
	Level   int    `json:"feature_level,omitempty"` // that the registration was kept at, or a lower one

	Gossip []string `json:"gossip,omitempty"` // where the coordinators gossip
}

// RenewRequest keeps a node and its leases alive.
type RenewRequest struct {
	Session string      `json:"session"`
	Tasks   []TokenOf   `json:"tasks"`
	Machine *MachineUse `json:"machine,omitempty"`
}

// RenewReply names the assignments that are no longer the node's.
type RenewReply struct {
	Lost []TokenOf `json:"lost"`
	Gone bool      `json:"gone"` // the node must register again
	// Level is the cluster's feature level. Where it is above that of the registration, the
	// node registers again in the same session: more is kept of what it reports.
	Level int `json:"feature_level,omitempty"`
	// Erased is the last erasure of students. Where it is another than the last one that the node has followed,
	// the node removes what its cache has of earlier jobs.
	Erased uint64 `json:"erased,omitempty"`
}

// Assignment is all a worker needs to run a task.
type Assignment struct {
	Task  Task   `json:"task"`
	Stage Stage  `json:"stage"` // Inputs resolved to content hashes
	Round *Round `json:"round,omitempty"`
	At    int64  `json:"at_ms"`          // that the job's run is for
	Last  string `json:"last,omitempty"` // the plan of the head of the stage's line
	// Production describes the version whose weights are the input "production" of an evaluation.
	Production *Lineage `json:"production,omitempty"`
	// Level is the cluster's feature level; 0: it is below LevelSafeguards.
	Level int `json:"level,omitempty"`
}

// TasksReply is a worker's whole current set of assignments.
type TasksReply struct {
	Index       uint64       `json:"index"`
	Assignments []Assignment `json:"assignments"`
}

// LogLine is one line of a task's log.
type LogLine struct {
	Seq  uint64 `json:"seq"`
	Time int64  `json:"time_ms"`
	Task string `json:"task"`
	Text string `json:"text"`
}

// LogsReply is a page of a job's log; Next is the from of the next page.
type LogsReply struct {
	Lines []LogLine `json:"lines"`
	Next  uint64    `json:"next"`
}

// ReadyReply says that the cluster takes writes, and that the coordinator that answers has caught up.
type ReadyReply struct {
	Ready  bool   `json:"ready"`
	Leader string `json:"leader"`
	Index  uint64 `json:"index,omitempty"` // of the last command that the leader had applied; 0: the release before does not say
}

// LiveReply says how a coordinator itself is, whether there is a leader or not.
type LiveReply struct {
	Live     bool   `json:"live"`
	Node     string `json:"node"`
	Starting bool   `json:"starting,omitempty"` // it still reads its data folder
}

// TransferRequest asks the leader to let another coordinator lead.
type TransferRequest struct {
	From string `json:"from,omitempty"` // id of the leader that is meant: where another one leads, nothing is left to do
	To   string `json:"to,omitempty"`   // id; empty: any that has caught up
}

// TransferReply says who leads now.
type TransferReply struct {
	Leader string `json:"leader"`
}

// StatusReply says how the cluster is.
type StatusReply struct {
	Node    string   `json:"node"`
	Leader  string   `json:"leader"`
	Peers   []string `json:"peers"`
	Index   uint64   `json:"index"`
	Level   int      `json:"feature_level"`
	Version string   `json:"version"`
	// DiskFull says that the coordinator which answers can't write to its disk, and so take no part in an election.
	DiskFull bool `json:"disk_full,omitempty"`
}

// MaxListLimit is the maximum number of jobs, studies or ended alerts in one response. A higher limit is reduced to it.
const MaxListLimit = 1000
