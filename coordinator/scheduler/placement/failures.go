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

// countAgainst returns the number of failures that count against running a task on the given node and GPU. gpu is
// wire.NoGPU for a task on the CPU. A failure on the node counts if it happened on the same GPU, if it happened without
// a GPU, or if the worker may have caused it.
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

// penalty returns the number of failures that count against an offer; lower is better. An offer without a GPU counts
// one more failure if the stage asks for a GPU. A single restart of a GPU worker therefore does not move the rest of a
// training run to the CPU.
func (o offer) penalty(s *wire.Stage) int {
	if s.GPU > 0 && o.gpuRank == 0 {
		return o.failures + 1
	}
	return o.failures
}
