package model

import (
	"cohort/coordinator/jobfile"
	"cohort/dkt"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
)

// Engine computes the steps of a training task.
type Engine interface {
	dkt.Network
	// Path returns the name of the engine's kernels.
	Path() cpu.Path
	Close() error
}

// Resizable is an Engine whose number of threads can change between steps, without affecting its results.
type Resizable interface {
	// SetThreads keeps the scratch memory of the threads that it removes, until FreeIdleThreads is called.
	SetThreads(threads int)
	FreeIdleThreads()
}

// PathGPU is the Path of engines on a GPU.
const PathGPU cpu.Path = "cuda"

// EngineOptions describes the model of an engine, and the hardware that its task was granted.
type EngineOptions struct {
	Shape   kernels.Shape
	Model   jobfile.ModelSpec
	Train   jobfile.TrainSpec
	Threads int      // at least 1
	Path    cpu.Path // selects the CPU kernels

	// OnGPU opens the task's GPU, passes it to newEngine, and returns the resulting engine. It returns nil if the CPU
	// must be used instead.
	OnGPU func(newEngine func(cuda.Device) (Engine, error)) (Engine, error)
}

// EngineGraph is the value of model.engine for cells that have no fused kernels. Its weights differ from the fused
// kernels' in the last bits, so weight hashes are comparable only within one engine.
const EngineGraph = "graph"

// InputError says in one line what is wrong with a job's data or settings. A retry does not help.
type InputError struct{ Text string }

func (e *InputError) Error() string { return e.Text }
