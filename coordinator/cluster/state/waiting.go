package state

import (
	"fmt"

	"cohort/coordinator/wire"
)

// Waiting lists, in order, the stages of a job that could start but have no worker, each with
// the reason.
func (v *View) Waiting(job string) []*wire.Stage {
	var waiting []*wire.Stage
	for s := range v.Ready(job) {
		if s.Status == wire.Pending {
			waiting = append(waiting, v.withWaitReason(nil, s))
		}
	}
	return waiting
}

// withWaitReason returns s, or a copy whose Reason says why no present worker can take it, or how much memory
// it waits for. The record's own reason dates from when the stage became ready.
func (v *View) withWaitReason(w *Watch, s *wire.Stage) *wire.Stage {
	if s.Status != wire.Pending || s.Waits > 0 {
		return s
	}
	explained := *s
	if v.noWorkerRuns(s) {
		v.Nodes(w) // watched, since a worker that joins may change the reason
		explained.Reason = fmt.Sprintf("waits for a worker that supports version %d of %s stages: upgrade the workers", s.CodeVersion(), s.Kind)
		return &explained
	}
	if explained.Reason = v.lacksCapableGPU(w, s); explained.Reason != "" {
		return &explained
	}
	if explained.Reason = v.tooLarge(w, s); explained.Reason != "" {
		return &explained
	}
	explained.Resources.MemoryMB = v.MemoryFor(s)
	if explained.Resources == s.Resources || s.Reason != "waits for "+workerFor(s) {
		return s
	}
	explained.Reason = "waits for " + workerFor(&explained)
	return &explained
}

// noWorkerRuns reports whether there are ready workers but none runs the stage's version.
func (v *View) noWorkerRuns(s *wire.Stage) bool {
	others := false
	for n := range eachRecord[wire.Node](v, tableNodes, "id") {
		if n.Status != wire.NodeReady {
			continue
		}
		if n.Runs(s) {
			return false
		}
		others = true
	}
	return others
}
