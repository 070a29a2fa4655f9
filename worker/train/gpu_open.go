package train

import (
	"sync"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/kernels/cuda"
	"cohort/worker/model/kinds"
	"cohort/worker/task"
)

// openGPUEarly starts to open a task's GPU, because the driver needs about as long for that as the task needs to load its data.
// The GPU function of the returned environment waits for that device, and may be called once. The caller must call closeUnused,
// which closes the device if nobody has taken it.
func openGPUEarly(env task.Env, a wire.Assignment, m jobfile.ModelSpec) (_ task.Env, closeUnused func()) {
	kind, isKnown := kinds.Find(m.Kind)
	if !isKnown || !m.UsesGPU() || grantedGPU(a) < 0 {
		return env, func() {}
	}
	var device cuda.Device
	var err error
	var opening sync.WaitGroup
	opening.Go(func() { device, err = env.GPU(gpuOptions(a, kind)) })

	isTaken := false
	early := env
	early.GPU = func(cuda.Options) (cuda.Device, error) {
		opening.Wait()
		isTaken = true
		return device, err
	}
	return early, func() {
		opening.Wait()
		if err == nil && !isTaken {
			_ = device.Close() // the task already fails with another error
		}
	}
}

// hasExclusiveGPU reports whether a task's GPU admits only one process at a time.
func hasExclusiveGPU(env task.Env, a wire.Assignment) bool {
	ordinal := grantedGPU(a)
	return ordinal >= 0 && ordinal < len(env.GPUs) && env.GPUs[ordinal].Exclusive
}
