package wire

import (
	"fmt"
	"strings"
)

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
	// Strikes counts the tasks that failed on the worker and then succeeded elsewhere, since a task last succeeded on the
	// worker. Struck is the time of the last strike.
	Strikes int   `json:"strikes,omitempty"`
	Struck  int64 `json:"struck_ms,omitempty"`
	// Interrupted lists the tasks that the worker held when it was lost. If a new process registers next, the worker has
	// crashed while it ran these tasks.
	Interrupted []string `json:"interrupted,omitempty"`
}

// Usable reports whether tasks may be placed on the node.
func (n *Node) Usable() bool { return n.Status == NodeReady && n.Health.Suspension == nil }

// DescribeSuspensions says why the worker or any of its GPUs is suspended. It returns "" if nothing is suspended, or if
// the worker is down.
func (n *Node) DescribeSuspensions() string {
	if n.Status == NodeDown {
		return ""
	}
	var all []string
	if s := n.Health.Suspension; s != nil && s.Evidence == EvidenceProof {
		all = append(all, fmt.Sprintf("worker %s is suspended until it is restarted: %s", n.ID, s.Reason))
	} else if s != nil {
		all = append(all, fmt.Sprintf("worker %s is suspended: %s", n.ID, s.Reason))
	}
	for k, g := range n.GPUs {
		if g.Fault != "" {
			all = append(all, fmt.Sprintf("GPU %d of worker %s is suspended: %s", k, n.ID, g.Fault))
		}
	}
	return strings.Join(all, "; ")
}

// TaskFailure records where an attempt of a task failed.
type TaskFailure struct {
	Node    string `json:"node"`
	GPU     int    `json:"gpu"` // ordinal of the task's GPU, or -1
	At      int64  `json:"at_ms"`
	Suspect bool   `json:"suspect,omitempty"` // the worker may have caused the failure
	Crash   bool   `json:"crash,omitempty"`   // the worker's process ended during the attempt
}

// PastFailures returns the task's newest failures, oldest first. The caller must not modify them.
func (k *Task) PastFailures() []TaskFailure {
	if k.FailedOn == nil {
		return nil
	}
	return *k.FailedOn
}

// Interruption records that a worker was lost while it ran tasks of a stage.
type Interruption struct {
	Node     string `json:"node"`
	Index    uint64 `json:"index"`    // Raft index at which the worker was lost
	Assigned uint64 `json:"assigned"` // Raft index at which the worker got the task
	// Oldest is the Raft index at which the oldest member of an elastic stage got its task. For other stages, it equals
	// Assigned.
	Oldest uint64 `json:"oldest"`
	Alone  bool   `json:"alone,omitempty"` // the worker's process ran no other stage, except services
	Crash  bool   `json:"crash,omitempty"` // the worker has returned, and its process had crashed
}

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
