package wire

// LevelWorkerHealth is the first feature level at which workers are suspended, and at which a task records where it has
// failed.
const LevelWorkerHealth = 23

// Evidence is the ground for a worker's suspension.
type Evidence string

// The kinds of evidence, from the weakest to the strongest.
const (
	// EvidenceSuspicion means that work fails on the worker and succeeds elsewhere. It never suspends the last usable
	// worker. The worker's training tasks are released, its replicas move, and its other tasks may finish.
	EvidenceSuspicion Evidence = "suspicion"
	// EvidenceCheck means that one of the worker's own checks has failed. The worker's replicas move, and its other tasks
	// are released.
	EvidenceCheck Evidence = "check"
	// EvidenceProof means that the worker has computed a wrong result. All its tasks are released, and it stays
	// suspended until its process is restarted.
	EvidenceProof Evidence = "proof"
)

// Outweighs reports whether e is stronger evidence than other.
func (e Evidence) Outweighs(other Evidence) bool {
	return e != other && (e == EvidenceProof || other == EvidenceSuspicion)
}

// NodeFault is a reason to suspend a worker.
type NodeFault struct {
	Evidence Evidence `json:"evidence"`
	Reason   string   `json:"reason"` // a clause about the worker, such as "its disk is full"; must not quote student data
}

// Suspension explains why a worker gets no tasks.
type Suspension struct {
	NodeFault
	Since int64 `json:"since_ms"`
	// Until is the earliest time at which the worker returns, on the leader's clock. It is 0 for EvidenceProof.
	Until int64 `json:"until_ms,omitempty"`
}

// Health is the cluster's record of a worker's faults. It outlasts the worker's sessions.
type Health struct {
	Suspension  *Suspension `json:"suspension,omitempty"`  // nil unless the worker is suspended
	Suspensions int         `json:"suspensions,omitempty"` // number of recent suspensions; each doubles the pause
	Returned    int64       `json:"returned_ms,omitempty"` // when the last suspension ended
	// Strikes has the times at which tasks that had failed on the worker succeeded elsewhere. A task that succeeds on the
	// worker clears it.
	Strikes []int64 `json:"strikes_ms,omitempty"`
	// Interrupted lists the tasks that the worker held when it was lost. If a new process registers next, the worker has
	// crashed while it ran these tasks.
	Interrupted []string `json:"interrupted,omitempty"`
}

// Usable reports whether tasks may be placed on the node.
func (n *Node) Usable() bool { return n.Status == NodeReady && n.Health.Suspension == nil }

// SuspendNode suspends a worker on the evidence of other workers.
type SuspendNode struct {
	Node    string `json:"node"`
	Session string `json:"session"` // the command is rejected if the node's session has changed
	NodeFault
}

// ResumeNode ends a worker's suspension.
type ResumeNode struct {
	Node       string `json:"node"`
	CheckIndex uint64 `json:"check_index"` // the command is rejected if the node has changed since this index
}
