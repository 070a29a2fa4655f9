package state

import (
	"fmt"

	"cohort/coordinator/wire"
)

// Waiting lists, in order, a job's stages that are ready but have no worker. Each stage's Reason explains why.
func (v *View) Waiting(job string) []*wire.Stage {
	var waiting []*wire.Stage
	for s := range v.Ready(job) {
		if s.Status == wire.Pending {
			waiting = append(waiting, v.withWaitReason(nil, s))
		}
	}
	return waiting
}

// withWaitReason returns a copy of s whose Reason explains why no current worker can run the stage, or how much memory
// the stage needs. If there is nothing to add, it returns s itself, with the Reason that was stored when the stage
// became ready.
func (v *View) withWaitReason(w *Watch, s *wire.Stage) *wire.Stage {
	if s.Status != wire.Pending || s.Waits > 0 {
		return s
	}
	explained := *s
	if v.noWorkerRuns(s) {
		v.Nodes(w) // add the nodes to w, because a worker that joins may change the reason
		explained.Reason = fmt.Sprintf("waits for a worker that supports version %d of %s stages: upgrade the workers", s.CodeVersion(), s.Kind)
		return &explained
	}
	explained.Reason = v.explainMissingGPU(w, s)
	if explained.Reason != "" {
		return &explained
	}
	explained.Reason = v.explainTooLarge(w, s)
	if explained.Reason != "" {
		return &explained
	}
	if NeedsIsolation(s) {
		explained.Reason = v.explainIsolation(s)
		return &explained
	}

	// Add the memory estimate to the default reason, but keep a more specific reason.
	explained.Resources.MemoryMB = v.MemoryFor(s)
	hasEstimate := explained.Resources != s.Resources
	if !hasEstimate || s.Reason != "waits for "+describeWorker(s) {
		return s
	}
	explained.Reason = "waits for " + describeWorker(&explained)
	return &explained
}

// noWorkerRuns reports whether there are ready workers, but none supports the stage's code version.
func (v *View) noWorkerRuns(s *wire.Stage) bool {
	hasReadyWorker := false
	for n := range eachRecord[wire.Node](v, tableNodes, "id") {
		if n.Status != wire.NodeReady {
			continue
		}
		if n.Runs(s) {
			return false
		}
		hasReadyWorker = true
	}
	return hasReadyWorker
}
