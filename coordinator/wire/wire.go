// Package wire defines the data types of the control plane: job specifications, the records of the
// replicated state, the commands that modify those records, and the requests and responses of the
// HTTP API. It contains only data definitions.
package wire

// Status is where a job, a stage or a task stands.
type Status string

// The statuses. Done, Failed and Stopped are final.
const (
	Pending Status = "pending"
	Running Status = "running"
	Done    Status = "done"
	Failed  Status = "failed"
	Stopped Status = "stopped"
)

// Statuses lists all statuses.
func Statuses() []Status { return []Status{Pending, Running, Done, Failed, Stopped} }

// Final reports whether nothing changes the status any more.
func (s Status) Final() bool { return s == Done || s == Failed || s == Stopped }

// Cause says why a task ended without a result; it decides whose retries the
// loss uses up. Only CauseTask counts against the stage's retries.
type Cause string

// The causes.
const (
	CauseNone    Cause = ""
	CauseTask    Cause = "task"    // the task's own failure, worth a retry
	CauseFatal   Cause = "fatal"   // the task's own failure, no retry can help (bad input)
	CausePeer    Cause = "peer"    // a gang member lost another member
	CauseLease   Cause = "lease"   // the worker's lease ran out
	CauseNode    Cause = "node"    // the worker left or died
	CauseDrain   Cause = "drain"   // the worker gave the task back
	CauseGate    Cause = "gate"    // the data or the model is not good enough, no retry can help
	CauseStopped Cause = "stopped" // a person stopped the job
)

// Resources are what a node has or a task is granted.
type Resources struct {
	Cores    int   `json:"cores"`
	MemoryMB int64 `json:"memory_mb"`
	GPUs     GPUs  `json:"gpus,omitzero"`
}

// GPUs are percent of the memory of each of a node's GPUs.
type GPUs [16]int

// Plus is both together.
func (r Resources) Plus(o Resources) Resources {
	r.Cores += o.Cores
	r.MemoryMB += o.MemoryMB
	for k, n := range o.GPUs {
		r.GPUs[k] += n
	}
	return r
}

// Less is what o leaves of r.
func (r Resources) Less(o Resources) Resources {
	r.Cores -= o.Cores
	r.MemoryMB -= o.MemoryMB
	for k, n := range o.GPUs {
		r.GPUs[k] -= n
	}
	return r
}

// Covers reports whether o is no more than r.
func (r Resources) Covers(o Resources) bool {
	for k, n := range o.GPUs {
		if n > r.GPUs[k] {
			return false
		}
	}
	return o.Cores <= r.Cores && o.MemoryMB <= r.MemoryMB
}
