package placement

import "cohort/coordinator/wire"

// failures lists where earlier attempts have failed. A retry prefers other workers and GPUs.
type failures []wire.TaskFailure

// failuresOf returns the failures of tasks that are interchangeable, or that are placed together.
func failuresOf(tasks []*wire.Task) (all failures) {
	for _, k := range tasks {
		all = append(all, k.PastFailures()...)
	}
	return all
}

// countAgainst returns the number of failures that count against a GPU of a node, or against the node if gpu is wire.NoGPU. A
// failure on another GPU counts only if the worker may have caused it.
func (fs failures) countAgainst(node string, gpu int) (n int) {
	for _, f := range fs {
		if f.Node == node && (f.GPU == gpu || f.GPU == wire.NoGPU || f.Suspect) {
			n++
		}
	}
	return n
}

// countOnGPU returns the number of failures on one GPU of a node.
func (fs failures) countOnGPU(node string, gpu int) (n int) {
	for _, f := range fs {
		if f.Node == node && f.GPU == gpu {
			n++
		}
	}
	return n
}

// penalty is lower for an offer that is more likely to succeed. Falling back to the CPU weighs as much as one failure,
// so that a single restart of a GPU worker does not slow down the rest of a training run.
func (o offer) penalty(s *wire.Stage) int {
	if s.GPU > 0 && o.gpuRank == 0 {
		return o.failures + 1
	}
	return o.failures
}
