package wire

import (
	"encoding/json"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/dataplane/featurelevel"
)

// Minimum compute capabilities of NVIDIA GPUs.
const (
	MinCapability         = 7.0 // for any kernel
	MinCapabilityBF16     = 8.0 // for train.precision bf16
	MinCapabilityClusters = 9.0 // for thread block clusters, which bf16 needs below featurelevel.AmpereBF16
)

// UsesBF16OnGPU reports whether the stage's tasks require a GPU, and train on it in bf16.
func (s *Stage) UsesBF16OnGPU() bool {
	if s.GPU == 0 || s.OrCPU {
		return false
	}
	var set struct {
		Train struct {
			Precision string `json:"precision"`
		} `json:"train"`
	}
	return json.Unmarshal(s.Settings, &set) == nil && set.Train.Precision == "bf16"
}

// GPURuns reports whether the node's k-th GPU can run the stage's tasks at a feature level. It returns true if the GPU's compute
// capability is unknown.
func (n *Node) GPURuns(k int, s *Stage, level int) bool {
	if k >= len(n.GPUs) {
		return true
	}
	switch c := n.GPUs[k].Capability; {
	case c == 0 || c >= MinCapabilityClusters:
		return true
	case !s.UsesBF16OnGPU():
		return c >= MinCapability
	default:
		return c >= MinCapabilityBF16 && level >= featurelevel.AmpereBF16 && n.hasAmpereBF16()
	}
}

// hasAmpereBF16 reports whether the worker's release has bf16 kernels for GPUs without clusters. The version of the stage itself
// does not tell, because a stage keeps its version through an upgrade.
func (n *Node) hasAmpereBF16() bool {
	return n.Runs(&Stage{Kind: stagekind.Train, Code: stagekind.VersionAt(stagekind.Train, featurelevel.AmpereBF16)})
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
