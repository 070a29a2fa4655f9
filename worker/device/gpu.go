//go:build gpu

package device

import (
	"errors"
	"fmt"

	"github.com/NVIDIA/go-nvml/pkg/dl"

	"cohort/coordinator/wire"
	"cohort/kernels/cuda"
)

// GPUs returns the GPUs that this process may use. If it finds no GPU, the error says why.
func GPUs() ([]wire.GPU, error) {
	found, err := cuda.GPUs()
	if err == nil && len(found) == 0 {
		err = explainNoGPU()
	}
	if err != nil {
		return nil, fmt.Errorf(`%w; see "cohort docs gpu#a-worker-finds-no-gpu"`, err)
	}
	driver := driverVersion()
	all := make([]wire.GPU, len(found))
	for k, g := range found {
		all[k] = wire.GPU{Name: g.Name, MemoryMB: g.Memory >> 20, Driver: driver, Capability: g.Capability, Exclusive: g.Exclusive}
	}
	return all, nil
}

// explainNoGPU says why CUDA counts no GPU. The count is also 0 if the driver cannot be loaded, so explainNoGPU loads the
// driver again to get the dynamic loader's reason.
func explainNoGPU() error {
	driver := dl.New("libcuda.so.1", dl.RTLD_NOW)
	if err := driver.Open(); err != nil {
		return fmt.Errorf("cannot load the NVIDIA driver: %w", err)
	}
	defer driver.Close() //nolint:errcheck // a failure here is harmless
	return errors.New("the NVIDIA driver reports no GPU")
}
