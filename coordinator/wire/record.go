package wire

import (
	"encoding/json"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
)

// Meta is the part every record carries: the Raft indexes that made and last
// changed it.
type Meta struct {
	CreateIndex uint64 `json:"create_index"`
	ModifyIndex uint64 `json:"modify_index"`
}

// Job is one submitted job: a graph of stages.
type Job struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Kind     string `json:"kind"`
	Priority int    `json:"priority"`
	Status   Status `json:"status"`
	Reason   string `json:"reason"`    // what a person should know or do, in any non-terminal or failed state
	Spec     string `json:"spec"`      // the job file's text as resolved by the client
	SpecHash string `json:"spec_hash"` // SHA-256 of Spec, hex
	// At is the time that the run is for: of its firing, or of its submission.
	At       int64    `json:"at_ms,omitempty"`
	Schedule string   `json:"schedule,omitempty"` // that fired it
	Warning  string   `json:"warning,omitempty"`  // what a person should look at though nothing failed
	Marks    JobMarks `json:"marks,omitzero"`     // from feature level 13 on
	// Times are the leader's, Unix milliseconds; zero is not yet.
	Submitted int64 `json:"submitted_ms"`
	Ended     int64 `json:"ended_ms"`
	Meta
}

// Stage is a node of a job's graph.
type Stage struct {
	Job   string          `json:"job"`
	Name  string          `json:"name"`
	Kind  stagekind.Kind  `json:"kind"`
	Run   jobfile.RunKind `json:"run"`
	Order int             `json:"order,omitempty"` // among the job's stages: each after those it waits for
	After []string        `json:"after"`           // names of stages that must be done first
	Waits int             `json:"-"`               // not 0: stages that it waits for are not done; derived
	// Inputs are name → content hash, or a reference: "STAGE/OUTPUT" of an earlier
	// stage; "^OUTPUT" of the newest result of the same Line; "~OUTPUT" likewise,
	// where it only saves work and moves no byte of the result; "@MODEL" the weights
	// of the model's version in production, left out where there is none.
	Inputs map[string]string `json:"inputs"`
	// Line names the runs of one stage that build on each other ("validate/NAME").
	Line     string          `json:"line,omitempty"`
	Settings json.RawMessage `json:"settings"` // ImportSettings, ShardSettings, …
	Tasks    int             `json:"tasks"`
	Min      int             `json:"min,omitempty"`    // of an elastic stage: tasks that it needs to go on; Tasks is the most
	Fan      bool            `json:"fan,omitempty"`    // a fan: stages are added that it waits for, until CloseFanOut gives it their results as its inputs
	Closed   bool            `json:"closed,omitempty"` // of a fan: no more are added
	// Of names the stage that this one is a part of, and which has its result. If that stage is a fan-out, a failure of
	// this one is a result like any other, and does not fail the job.
	Of        string    `json:"of,omitempty"`
	Retries   int       `json:"retries"` // failures of a task's own that are retried
	Resources Resources `json:"resources"`
	GPU       int       `json:"gpu,omitempty"`        // percent of one GPU's memory that a task asks for
	OrCPU     bool      `json:"or_cpu,omitempty"`     // it does without one where none is free
	Version   int       `json:"version,omitempty"`    // of what the kind does, part of Key; 0: the result is never reused
	Code      int       `json:"code,omitempty"`       // version that its tasks run; see CodeVersion
	Timeout   int64     `json:"timeout_ms,omitempty"` // of one attempt; 0: none

	// Key addresses the result: kind, version, settings, inputs and, of an
	// extract, the plan. Set when the stage is ready (an extract: has a plan).
	Key      string            `json:"key,omitempty"`
	Plan     string            `json:"plan,omitempty"`     // content hash of what an extract reads, committed before it is read
	Resolved map[string]string `json:"resolved,omitempty"` // Inputs when the stage became ready, references replaced
	Fresh    bool              `json:"fresh,omitempty"`    // run though nothing has changed
	Reused   string            `json:"reused,omitempty"`   // "JOB/STAGE" whose result this is: nothing has changed since

	Status     Status            `json:"status"`
	Reason     string            `json:"reason"`
	Outputs    map[string]string `json:"outputs"` // name → content hash
	Result     json.RawMessage   `json:"result,omitempty"`
	Round      uint64            `json:"round"` // of a gang or elastic stage: the newest round, 0 before the first
	Checkpoint *Checkpoint       `json:"checkpoint,omitempty"`
	Earlier    []Checkpoint      `json:"earlier,omitempty"` // of an elastic stage: those before it, the newest first, in case it can't be read
	Cause      Cause             `json:"cause,omitempty"`   // of a failed stage
	Started    int64             `json:"started_ms"`
	Ended      int64             `json:"ended_ms"`
	// Ran has from when until when it was running, also before retries; the last end is 0 while it is. See LevelRunTimes.
	Ran [][2]int64 `json:"ran_ms,omitempty"`
	Meta
}

// CachedResult is the result of a stage that ended well: a stage of the same Key is not
// run again.
type CachedResult struct {
	Key     string            `json:"key"`
	Job     string            `json:"job"`
	Stage   string            `json:"stage"`
	Outputs map[string]string `json:"outputs"`
	Result  json.RawMessage   `json:"result,omitempty"`
	Meta
}

// LatestResult is the newest result among the stages with the same Line.
type LatestResult struct {
	Line    string            `json:"line"`
	Bare    string            `json:"bare"`   // key of its stage without "^" inputs
	Inputs  map[string]string `json:"inputs"` // as resolved
	Plan    string            `json:"plan,omitempty"`
	Outputs map[string]string `json:"outputs"`
	Job     string            `json:"job"`
	Stage   string            `json:"stage"`
	Meta
}

// Task is a unit of placement. Its ID is "JOB/STAGE/INDEX".
type Task struct {
	ID       string    `json:"id"`
	Job      string    `json:"job"`
	Stage    string    `json:"stage"`
	Index    int       `json:"index"`
	Status   Status    `json:"status"`
	Reason   string    `json:"reason"`
	Node     string    `json:"node"`
	Token    uint64    `json:"token"` // Raft index of the assignment; the fencing token
	Granted  Resources `json:"granted"`
	Attempt  int       `json:"attempt"`         // assignments so far
	Failures int       `json:"failures"`        // own failures so far
	Pause    int64     `json:"not_before_ms"`   // back-off: not placed before this leader time
	Error    string    `json:"error"`           // the last own failure
	Cause    Cause     `json:"cause,omitempty"` // of it
	Addr     string    `json:"addr,omitempty"`  // where a service's task is ready to serve, HOST:PORT; ends with the token
	// Recalled, of an elastic stage's task, says why its place is wanted back: it
	// leaves after a step, and nothing is lost. Ends with the token.
	Recalled string `json:"recalled,omitempty"`
	// Replaces is the id of the replica whose place this one takes when that one ends. It is empty from then on.
	Replaces string `json:"replaces,omitempty"`
	Meta
}

// Round is one membership of a stage that trains together. Its Number is the Raft
// index of the record; every frame between members carries it.
type Round struct {
	Job     string   `json:"job"`
	Stage   string   `json:"stage"`
	Number  uint64   `json:"number"`
	Members []Member `json:"members"` // in rank order; of an elastic stage none: it is adjourned
	From    string   `json:"from"`    // of a gang: checkpoint hash to start at, empty for the beginning
	// Checkpoints, of an elastic stage, are where to start where no member knows more,
	// the newest first; none: at the beginning.
	Checkpoints []Checkpoint `json:"checkpoints,omitempty"`
	// Orderly, of an elastic stage: all members of the round before are there to end
	// it together after a step. Else it is over at once.
	Orderly bool `json:"orderly,omitempty"`
	Count   int  `json:"count,omitempty"`  // rounds of the stage so far
	Losses  int  `json:"losses,omitempty"` // members lost so far
	Meta
}

// Rank is a task's place among the members, or -1.
func (r *Round) Rank(task string) int {
	return slices.IndexFunc(r.Members, func(m Member) bool { return m.Task == task })
}

// Member is one seat of a round.
type Member struct {
	Task  string `json:"task"`
	Token uint64 `json:"token,omitempty"` // of an elastic stage: the assignment; a task placed again is another member
	Node  string `json:"node"`
	Addr  string `json:"addr"` // the worker's member listener, HOST:PORT
}

// Checkpoint points at a durable training state in the blob store.
type Checkpoint struct {
	Hash  string `json:"hash"` // of the checkpoint's manifest blob
	Epoch int    `json:"epoch"`
	Step  int    `json:"step"`
	Round uint64 `json:"round"`
}

// Role says what a node does.
type Role string

// The roles.
const (
	RoleCoordinator Role = "coordinator"
	RoleWorker      Role = "worker"
)

// NodeStatus is whether tasks may be placed on a node.
type NodeStatus string

// The node statuses.
const (
	NodeReady    NodeStatus = "ready"
	NodeDraining NodeStatus = "draining"
	NodeDown     NodeStatus = "down"
)

// Node is a worker known to the cluster. Session is drawn by the process at
// each start, so that a restarted worker is a new holder of leases.
type Node struct {
	ID        string     `json:"id"`
	Session   string     `json:"session"`
	Role      Role       `json:"role"`
	Addr      string     `json:"addr"` // member listener for gangs, HOST:PORT
	Resources Resources  `json:"resources"`
	Version   string     `json:"version"`
	Kernels   string     `json:"kernels"`        // kernel path in use: avx512, avx2, portable
	GPUs      []GPU      `json:"gpus,omitempty"` // in the order of Resources.GPUs
	Exec      bool       `json:"exec,omitempty"` // it allows exec stages
	Status    NodeStatus `json:"status"`
	Reason    string     `json:"reason"`

	// Stages are the versions of each kind of stage that it runs, from feature level
	// LevelVersions on. None: it runs those of the level before.
	Stages map[stagekind.Kind][]int `json:"stages,omitempty"`
	Meta
}

// GPU is one of a node's.
type GPU struct {
	Name     string `json:"name"`
	MemoryMB int64  `json:"memory_mb"`
	Driver   string `json:"driver"` // version
	// Capability is the CUDA compute capability, such as 8.6, from feature level LevelSafeguards on. 0 means unknown.
	Capability float64 `json:"compute_capability,omitempty"`
}

// Dataset is an imported event log in the lake.
type Dataset struct {
	ID       string `json:"id"`       // content hash of the dataset's manifest
	Name     string `json:"name"`     // what the person called it
	Events   int64  `json:"events"`   // rows kept
	Students int64  `json:"students"` // distinct masked students
	Skills   int64  `json:"skills"`
	Mask     string `json:"mask"` // fingerprint of the mask key
	Created  int64  `json:"created_ms"`
	// Imported is set when the job of kind import that made it is forgotten: it then stays until a
	// person deletes it.
	Imported bool `json:"imported,omitempty"`
	Meta
}

// FeatureSet is a set of feature tables in the lake.
type FeatureSet struct {
	ID       string `json:"id"`       // content hash of its manifest
	Name     string `json:"name"`     // of the pipeline that made it
	Dataset  string `json:"dataset"`  // that it was made of
	Cut      int64  `json:"cut"`      // microseconds: events at or after it are not seen; 0: all are
	Students int64  `json:"students"` // rows of the tables
	Items    int64  `json:"items"`
	Created  int64  `json:"created_ms"`
	Job      string `json:"job"` // that made it last
	Meta
}
