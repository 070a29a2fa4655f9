package wire

import (
	"encoding/json"
	"slices"
)

// Minimum compute capabilities of NVIDIA GPUs.
const (
	MinCapability     = 7.0 // for any kernel
	MinCapabilityBF16 = 9.0 // for train.precision bf16, whose kernels need thread block clusters
)

// MinCapability returns the minimum compute capability of a GPU that can run the stage's tasks.
func (s *Stage) MinCapability() float64 {
	if s.OrCPU {
		return MinCapability // a stage that may fall back to the CPU never uses bf16 on the GPU
	}
	var set struct {
		Train struct {
			Precision string `json:"precision"`
		} `json:"train"`
	}
	if json.Unmarshal(s.Settings, &set) == nil && set.Train.Precision == "bf16" {
		return MinCapabilityBF16
	}
	return MinCapability
}

// GPURuns reports whether the node's k-th GPU can run the stage's tasks. It returns true if the GPU's compute
// capability is unknown.
func (n *Node) GPURuns(k int, s *Stage) bool {
	if k >= len(n.GPUs) {
		return true
	}
	c := n.GPUs[k].Capability
	return c == 0 || c >= MinCapabilityBF16 || c >= s.MinCapability()
}

// GPUShare returns the percentage of the node's k-th GPU that a task of the stage is granted.
func (n *Node) GPUShare(k int, s *Stage) int {
	if k < len(n.GPUs) && n.GPUs[k].Exclusive {
		return 100
	}
	return s.GPU
}

// NoGPU is the ordinal of a task's GPU if the task has none.
const NoGPU = -1

// First returns the ordinal of the first GPU with a positive percentage, or NoGPU.
func (g GPUs) First() int {
	return slices.IndexFunc(g[:], func(percent int) bool { return percent > 0 })
}

// GPUUse is the latest measured usage of a GPU by all processes. A value is absent if the GPU does not support it, or if the
// worker cannot read it. It is not replicated.
type GPUUse struct {
	// UtilizationPercent is the percentage of the driver's last sample period during which a kernel was running.
	UtilizationPercent *int64 `json:"utilization_percent,omitempty"`
	MemoryBytes        *int64 `json:"memory_bytes,omitempty"` // memory in use, without the memory that the driver reserves
	TemperatureCelsius *int64 `json:"temperature_celsius,omitempty"`
}
