package doctor

import (
	"context"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/phrase"
	"cohort/dataplane/support/bytesize"
	"cohort/kernels/cuda"
	"cohort/worker/device"
)

// checkGPUs returns a finding for each GPU of this machine, or a warning if the binary or the machine suggests that a GPU is missing.
func checkGPUs(ctx context.Context) []finding {
	gpus, err := device.GPUs()
	if err != nil {
		return []finding{{"gpu", "warn", "no GPU can be used: " + err.Error()}}
	}
	return trainOnGPUs(ctx, gpus, cuda.Start)
}

func trainOnGPUs(ctx context.Context, gpus []wire.GPU, open device.OpenGPU) (list []finding) {
	for k, gpu := range gpus {
		name := fmt.Sprintf("%s, %s, "+phrase.Capability+"%.1f", gpu.Name, bytesize.Format(gpu.MemoryMB<<20), gpu.Capability)
		f := finding{fmt.Sprintf("gpu %d", k), "ok", name + ": training gives the same weights as on the CPU"}
		if err := device.CheckGPU(ctx, open, cuda.Options{Ordinal: k}); err != nil {
			f.Status = "bad"
			f.Detail = fmt.Sprintf("%s: %v; a worker will not use this GPU", name, err)
		}
		list = append(list, f)
	}
	return list
}
