package wire

// TrainingWorker describes the consecutive rounds in which a task took part in a training run. A worker that leaves and
// joins again gets another entry.
type TrainingWorker struct {
	Node string `json:"node"`
	Task string `json:"task"`
	// JoinIndex is the number of the entry's first round. LeaveIndex is the Raft index at which the worker left, or 0.
	JoinIndex  uint64 `json:"join_index"`
	LeaveIndex uint64 `json:"leave_index,omitempty"`
	// FirstStep and LastStep count from 1, across all epochs. They are 0 until the worker has completed a step. If all workers
	// leave abruptly, LastStep is the last step that they reported.
	FirstStep int64 `json:"first_step"`
	LastStep  int64 `json:"last_step"`
	// Share is the worker's latest fraction of a step, in thousandths. Work is the sum of its shares of all its steps.
	Share int   `json:"sequences_share"`
	Work  int64 `json:"work"`
	// Fraction is the worker's fraction of the work of the whole training run, from 0 to 1. It is computed rather than stored.
	Fraction float64 `json:"fraction,omitempty"`
	// Left says how the worker left. It is empty while the worker trains.
	Left Departure `json:"left,omitempty"`
	// Reason says why the scheduler released the worker.
	Reason string `json:"reason,omitempty"`
}

// Departure says how a worker left a training run.
type Departure string

// The departures.
const (
	WorkerFinished Departure = "finished" // the training run is complete
	WorkerReleased Departure = "released" // the worker left gracefully, for example because of a drain or a preemption
	WorkerLost     Departure = "lost"     // the worker died, froze or became unreachable
	WorkerFailed   Departure = "failed"   // the worker's task failed
	WorkerStopped  Departure = "stopped"  // the job was stopped, or failed elsewhere
)

// WorkerHistory is the stored record of how a training run was distributed. It requires feature level 28.
type WorkerHistory struct {
	Workers []TrainingWorker `json:"workers"`           // in the order in which they joined
	Omitted int              `json:"omitted,omitempty"` // number of entries that were dropped to limit the record's size
	// Step is the last step that has been credited to the workers, and Round is the round of that step.
	Round uint64 `json:"round"`
	Step  int64  `json:"step"`
	Work  int64  `json:"work"` // the sum of the work of all entries, including the dropped entries
	// Rewound counts the steps that were repeated because the training run resumed from a checkpoint.
	Rewound int64 `json:"rewound_steps,omitempty"`
	// Recovery has the highest counts that a worker has reported.
	Recovery Membership `json:"recovery"`
	// Pace is the latest pace of a round with several workers.
	Pace *Pace `json:"pace,omitempty"`
}

// RoundSteps reports the steps that a round has completed so far. The members of a round complete each step together, so
// the report of one member covers all members.
type RoundSteps struct {
	Round     uint64         `json:"round"`
	FirstStep int64          `json:"first_step"` // counted as in TrainingWorker
	LastStep  int64          `json:"last_step"`
	Shares    map[string]int `json:"shares"` // each member's fraction of the last step, in thousandths, by task ID
	Recovery  Membership     `json:"recovery"`
	Pace      *Pace          `json:"pace,omitempty"`
}
