package train

import (
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/kernels"
	"cohort/kernels/cuda"
	"cohort/worker/model"
	"cohort/worker/model/kinds"
	"cohort/worker/task"
)

// kindOf returns the model kind with the given name.
func kindOf(name string) (model.Kind, error) {
	k, ok := kinds.Find(name)
	if !ok {
		return nil, inputf("model.kind %q is unknown to this worker", name)
	}
	return k, nil
}

// PredictsSimultaneous reports whether a model predicts every answer in a group of simultaneous answers, rather than
// only the first.
func PredictsSimultaneous(s kernels.Shape) bool {
	k, ok := kinds.Find(s.Architecture)
	return ok && k.Describe().Simultaneous
}

// Windows returns the number of consecutive windows across which a model keeps its state in validation and testing.
func Windows(s kernels.Shape, window int) (int, error) {
	kind, err := kindOf(s.Architecture)
	if err != nil {
		return 0, err
	}
	return windowsOf(kind, window), nil
}

// windowsOf is like Windows for a known model kind.
func windowsOf(k model.Kind, window int) int {
	if windows := k.Describe().Windows; windows != nil {
		return windows(window)
	}
	return 1
}

// NewEngine returns the engine for a task, with the threads that the task may use now. The caller must close it.
func NewEngine(env task.Env, a wire.Assignment, shape kernels.Shape, m jobfile.ModelSpec, t jobfile.TrainSpec, window int) (model.Engine, error) {
	kind, err := kindOf(shape.Architecture)
	if err != nil {
		return nil, err
	}
	return kind.OpenEngine(model.EngineOptions{
		Shape:   shape,
		Model:   m,
		Train:   t,
		Threads: env.ThreadsWithScratch(ThreadBytes(shape, m, window)),
		Path:    KernelPath(env, t),
		OnGPU: func(newEngine func(cuda.Device) (model.Engine, error)) (model.Engine, error) {
			return openGPUEngine(env, a, kind, newEngine)
		},
	})
}

// grantedGPU returns the ordinal of a task's GPU, or -1 if it has none.
func grantedGPU(a wire.Assignment) int {
	return slices.IndexFunc(a.Task.Granted.GPUs[:], func(percent int) bool { return percent > 0 })
}

// gpuOptions returns the options with which a task opens the GPU that it was granted.
func gpuOptions(a wire.Assignment, k model.Kind) cuda.Options {
	ordinal := grantedGPU(a)
	return cuda.Options{Ordinal: ordinal, Share: float64(a.Task.Granted.GPUs[ordinal]) / 100, Module: k.Describe().GPUModule}
}

// openGPUEngine calls newEngine with the task's GPU. It returns a nil engine if the task should use the CPU: either it
// was granted no GPU, or the GPU failed to open and the stage allows a CPU fallback.
func openGPUEngine(env task.Env, a wire.Assignment, k model.Kind, newEngine func(cuda.Device) (model.Engine, error)) (model.Engine, error) {
	if grantedGPU(a) < 0 {
		return nil, nil
	}
	engine, err := openEngineOnDevice(env, gpuOptions(a, k), newEngine)
	if err == nil {
		return engine, nil
	}
	if !a.Stage.OrCPU {
		return nil, fmt.Errorf("train.gpu: %w", err)
	}
	env.Logger.Warn("cannot train on the GPU: using the CPU", "err", err)
	return nil, nil
}

// openEngineOnDevice opens a GPU and calls newEngine with it. If newEngine fails, it closes the GPU again.
func openEngineOnDevice(env task.Env, o cuda.Options, newEngine func(cuda.Device) (model.Engine, error)) (model.Engine, error) {
	device, err := env.GPU(o)
	if err != nil {
		return nil, err
	}
	engine, err := newEngine(device)
	if err != nil {
		return nil, errors.Join(err, device.Close())
	}
	return engine, nil
}
