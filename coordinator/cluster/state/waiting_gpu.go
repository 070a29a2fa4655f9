package state

import (
	"fmt"

	"cohort/coordinator/wire"
)

// explainMissingGPU returns an explanation if a stage requires a GPU and no ready worker offers a GPU with sufficient
// compute capability. Otherwise it returns "". If no worker offers any GPU, it returns an explanation only for a stage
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
