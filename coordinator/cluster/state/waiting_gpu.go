package state

import (
	"fmt"

	"cohort/coordinator/wire"
)

// explainMissingGPU returns an explanation if a stage requires a GPU and no ready worker offers a GPU with sufficient
// compute capability. Otherwise it returns "". If no worker has any GPU, it returns an explanation only for a stage
// that needs bf16, since the default reason already mentions the GPU.
func (v *View) explainMissingGPU(w *Watch, s *wire.Stage) string {
	if s.GPU == 0 || s.OrCPU {
		return ""
	}
	var best wire.GPU
	var bestWorker string
	for _, n := range v.Nodes(w) {
		for k, offered := range n.Resources.GPUs {
			if offered == 0 || n.Status != wire.NodeReady {
				continue
			}
			if n.GPURuns(k, s) {
				return ""
			}
			if n.GPUs[k].Capability > best.Capability {
				best = n.GPUs[k]
				bestWorker = n.ID
			}
		}
	}

	if suspension := v.describeSuspendedGPU(w, s); suspension != "" {
		return fmt.Sprintf("waits for a GPU (%s): add a worker with a GPU, or set train.gpu to none", suspension)
	}

	found := "no worker offers a GPU"
	if bestWorker != "" {
		found = fmt.Sprintf("the best is %s on worker %s, with %.1f", best.Name, bestWorker, best.Capability)
	}
	need := s.MinCapability()
	switch {
	case need == wire.MinCapabilityBF16:
		return fmt.Sprintf("waits for a GPU with compute capability %.1f or later, which bf16 requires (%s): "+
			"add a worker with such a GPU, or set train.precision to fp32 or train.gpu to none", need, found)
	case bestWorker != "":
		return fmt.Sprintf("waits for a GPU with compute capability %.1f or later (%s): "+
			"add a worker with such a GPU, or set train.gpu to none", need, found)
	}
	return ""
}

// describeSuspendedGPU says why the first suspended GPU that could run the stage is suspended. It returns "" if there is no such GPU.
func (v *View) describeSuspendedGPU(w *Watch, s *wire.Stage) string {
	for _, n := range v.Nodes(w) {
		for k, gpu := range n.GPUs {
			if gpu.Fault != "" && n.Status == wire.NodeReady && n.GPURuns(k, s) {
				return fmt.Sprintf("GPU %d of worker %s is suspended: %s", k, n.ID, gpu.Fault)
			}
		}
	}
	return ""
}
