package wire

// Usage is the CPU time and memory that tasks have used.
type Usage struct {
	CPUMS     int64 `json:"cpu_ms"`            // user and system time of all threads, in milliseconds
	PeakBytes int64 `json:"peak_memory_bytes"` // the highest memory of any one process; 0 if it is unknown
	// Estimated means that a task shared its process with other work, or left part of its work to the process that drives a GPU.
	Estimated bool `json:"estimated,omitempty"`
}

// Plus returns the usage of both sets of tasks.
func (u Usage) Plus(other Usage) Usage {
	return Usage{CPUMS: u.CPUMS + other.CPUMS, PeakBytes: max(u.PeakBytes, other.PeakBytes), Estimated: u.Estimated || other.Estimated}
}

// TaskUsage is the usage of all attempts of a task that their workers have reported.
type TaskUsage struct {
	Usage
	Attempts int    `json:"attempts"` // number of reported attempts
	Token    uint64 `json:"token"`    // fencing token of the newest reported attempt
	Node     string `json:"node"`     // worker of that attempt
}

// StageUsage is the usage of a stage's tasks, including its trials or folds, and all retries.
type StageUsage struct {
	Usage
	// Partial means that an attempt is missing, because it is still running or its worker was lost.
	Partial bool `json:"partial,omitempty"`
}

// PutUsage reports the usage of an attempt that has ended without a result, such as a member of a stage that another member
// has completed.
type PutUsage struct {
	Task  string `json:"task"`
	Token uint64 `json:"token"` // the attempt's fencing token, which is no longer current
	Node  string `json:"node"`
	Usage Usage  `json:"usage"`
}
