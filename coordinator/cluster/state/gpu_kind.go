package state

import (
	"cmp"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
)

// GPUKind is the compute capability to which the GPUs of a stage are restricted.
type GPUKind float64

// AnyGPU is the kind of a stage that may use all GPUs that can run it.
const AnyGPU GPUKind = 0

// Includes reports whether a worker's k-th GPU is of the kind. It returns true if the GPU's compute capability is unknown.
func (kind GPUKind) Includes(n *wire.Node, k int) bool {
	return kind == AnyGPU || kindOf(n, k) == AnyGPU || kindOf(n, k) == kind
}

func kindOf(n *wire.Node, k int) GPUKind {
	if k < 0 || k >= len(n.GPUs) {
		return AnyGPU
	}
	return GPUKind(n.GPUs[k].Capability)
}

// GPUKindFor returns the kind of GPU that a stage's next task must use. In bf16, each kind can compute different gradients, so the
// weights of a mixed group would depend on how its members divide each batch. A running stage therefore keeps its kind. Another
// stage gets the preferred kind that can hold its minimum. The choice ignores the load, so that it is the same for each run.
func (v *View) GPUKindFor(w *Watch, s *wire.Stage) GPUKind {
	if !s.UsesBF16OnGPU() {
		return AnyGPU
	}
	for task := range v.RunningTasks(s.Job, s.Name) {
		if n, ok := v.Node(w, task.Node); ok {
			return kindOf(n, task.Granted.GPUs.First())
		}
	}

	workers := v.eligibleWorkers(w, s)
	kinds := v.rankGPUKinds(workers, s)
	if len(kinds) == 0 {
		return AnyGPU
	}
	blamed := v.BlamedWorker(s)
	workers = keepWorkers(workers, func(n *wire.Node) bool { return n.ID != blamed })
	holdsMinimum := func(kind GPUKind) bool { return v.roomOnKind(workers, s, kind) >= minimumTasks(s) }
	return kinds[max(slices.IndexFunc(kinds, holdsMinimum), 0)]
}

// rankGPUKinds returns the kinds of the offered GPUs that can run a stage. GPUs with thread block clusters come first, because only
// they compute the default model's recurrence in bf16. After that, more memory stands for a faster GPU.
func (v *View) rankGPUKinds(workers []*wire.Node, s *wire.Stage) (kinds []GPUKind) {
	var gpus []wire.GPU
	for _, n := range workers {
		for k, offered := range n.Resources.GPUs {
			if offered > 0 && kindOf(n, k) != AnyGPU && n.GPURuns(k, s, v.Level()) {
				gpus = append(gpus, n.GPUs[k])
			}
		}
	}
	hasClusters := func(g wire.GPU) bool { return g.Capability >= wire.MinCapabilityClusters }
	slices.SortFunc(gpus, func(a, b wire.GPU) int {
		if hasClusters(a) != hasClusters(b) {
			return cmp.Compare(b.Capability, a.Capability)
		}
		return cmp.Or(cmp.Compare(b.MemoryMB, a.MemoryMB), cmp.Compare(b.Capability, a.Capability))
	})
	for _, gpu := range gpus {
		if kind := GPUKind(gpu.Capability); !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// roomOnKind returns how many tasks of a stage the usable workers can hold on GPUs of one kind, when they run only their services.
func (v *View) roomOnKind(workers []*wire.Node, s *wire.Stage, kind GPUKind) (room int) {
	for _, n := range workers {
		if n.Usable() {
			room += v.RoomBesideServices(kind.Restrict(n), s)
		}
	}
	return room
}

// Restrict returns a copy of a worker that offers only its GPUs of the kind.
func (kind GPUKind) Restrict(n *wire.Node) *wire.Node {
	restricted := *n
	for k := range restricted.Resources.GPUs {
		if !kind.Includes(n, k) {
			restricted.Resources.GPUs[k] = 0
		}
	}
	return &restricted
}

// restrictionOf returns the result of GPUKindFor if that excludes a GPU of the eligible workers, and otherwise AnyGPU.
func (v *View) restrictionOf(w *Watch, s *wire.Stage) GPUKind {
	kind := v.GPUKindFor(w, s)
	isOther := func(other GPUKind) bool { return other != kind }
	if kind == AnyGPU || !slices.ContainsFunc(v.rankGPUKinds(v.eligibleWorkers(w, s), s), isOther) {
		return AnyGPU
	}
	return kind
}

// explainTooFewOfKind returns an explanation if the GPUs of a stage's kind cannot hold its minimum, and the stage may not use the
// other GPUs. Otherwise it returns "".
func (v *View) explainTooFewOfKind(w *Watch, eligible []*wire.Node, s *wire.Stage) string {
	kind := v.restrictionOf(w, s)
	need := minimumTasks(s)
	if kind == AnyGPU || need == 1 || v.roomOnKind(eligible, s, kind) >= need {
		return ""
	}
	return fmt.Sprintf(phrase.WaitsFor+"room for %d tasks on GPUs with compute capability %.1f, because bf16 does not mix kinds of GPU: "+
		"add such a GPU, lower train.workers.min, or set train.precision to fp32", need, kind)
}

// describeGPUKind returns a clause that says why a waiting stage leaves other GPUs idle, or "".
func (v *View) describeGPUKind(w *Watch, s *wire.Stage) string {
	kind := v.restrictionOf(w, s)
	if kind == AnyGPU {
		return ""
	}
	return fmt.Sprintf("; it uses only GPUs with compute capability %.1f, because other GPUs can give different weights in bf16", kind)
}
