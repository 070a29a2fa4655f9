package placement

import (
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler"
	"cohort/coordinator/wire"
)

// Suspend returns the decision to suspend a worker on the evidence of other workers. It returns false if the state
// would reject the command: if the worker is already suspended, or if it is the last usable worker of its pool and
// the evidence is a suspicion.
func Suspend(v *state.View, node string, f wire.NodeFault) (scheduler.Decision, bool) {
	n, ok := v.Node(nil, node)
	if !ok || !v.CanSuspend(n, f.Evidence) {
		return scheduler.Decision{}, false
	}
	return scheduler.Decision{Number: wire.CmdSuspendNode, Body: wire.SuspendNode{Node: n.ID, Session: n.Session, NodeFault: f}}, true
}

// ResumeWorkers returns the decisions to end the suspensions that are over. A worker stays suspended while it is down
// or its own checks fail. A suspension that rests on a suspicion ends early if no worker of its pool is usable.
// now is the leader's clock in Unix milliseconds.
func ResumeWorkers(v *state.View, now int64) (decisions []scheduler.Decision) {
	for _, n := range v.Nodes(nil) {
		s := n.Health.Suspension
		if s == nil || s.Evidence == wire.EvidenceProof { // a proven fault lasts until the worker restarts
			continue
		}
		if n.Fault != nil || n.Status == wire.NodeDown {
			continue
		}
		// No suspension is longer than MaxSuspension, so a later end means that the clock was set back.
		clockWentBack := s.Until-now > state.MaxSuspension
		canEndEarly := s.Evidence == wire.EvidenceSuspicion && n.Status == wire.NodeReady
		isNeeded := canEndEarly && !slices.ContainsFunc(v.NodesIn(nil, n.Pool), (*wire.Node).Usable)
		if now >= s.Until || clockWentBack || isNeeded {
			resume := wire.ResumeNode{Node: n.ID, CheckIndex: n.ModifyIndex}
			decisions = append(decisions, scheduler.Decision{Number: wire.CmdResumeNode, Body: resume})
		}
	}
	return decisions
}
