package state

import (
	"fmt"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// describeShortfall returns a clause if a ready stage needs several tasks at once and has fewer, or else "".
func (v *View) describeShortfall(w *Watch, s *wire.Stage) string {
	minimum := s.Min
	if s.Run == jobfile.Gang {
		minimum = s.Tasks
	}
	if minimum <= 1 || s.Waits > 0 || s.Status.Final() {
		return ""
	}
	held := 0
	for _, task := range v.Tasks(w, s.Job, s.Name) {
		if task.Status != wire.Pending {
			held++
		}
	}
	if held >= minimum {
		return ""
	}
	return fmt.Sprintf("it has %d of its minimum of %d workers", held, minimum)
}

// explainTooManyTasks returns an explanation if a stage must start more tasks together than the usable workers can hold, even
// when they are idle. It returns "" if they have room, or if no worker can hold any task.
func (v *View) explainTooManyTasks(w *Watch, s *wire.Stage) string {
	need := s.Min
	settingToLower := "train.workers.min"
	if s.Run == jobfile.Gang {
		need = s.Tasks
		settingToLower = "its number of tasks"
	}
	if need <= 1 || s.Resources.Cores == 0 {
		return ""
	}
	memoryMB := v.MemoryFor(s)
	room := 0
	for _, n := range v.Nodes(w) {
		if n.Usable() && n.Runs(s) {
			room += tasksThatFit(n, n.Resources, s, memoryMB)
		}
	}
	if room == 0 || room >= need {
		return ""
	}
	return fmt.Sprintf("waits for room for %d tasks at once, but the workers can hold only %d: start more workers, or lower %s", need, room, settingToLower)
}

// tasksThatFit returns how many tasks of a stage fit into a worker's free resources, if each needs the given memory in
// MB. The result is the lowest of the limits that cores, memory and required GPUs impose.
func tasksThatFit(n *wire.Node, free wire.Resources, s *wire.Stage, memoryMB int64) int {
	fit := s.Tasks
	if s.Resources.Cores > 0 {
		fit = free.Cores / s.Resources.Cores
	}
	if memoryMB > 0 && n.Resources.MemoryMB > 0 {
		fit = min(fit, int(free.MemoryMB/memoryMB))
	}
	if s.GPU == 0 || s.OrCPU {
		return fit
	}
	onGPUs := 0
	for k, offered := range free.GPUs {
		if n.GPURuns(k, s) {
			onGPUs += offered / n.GPUShare(k, s)
		}
	}
	return min(fit, onGPUs)
}
