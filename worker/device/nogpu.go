//go:build !gpu

package device

import (
	"os"

	"cohort/coordinator/wire"
)

// GPUs returns no GPU, because this binary was built without GPU support. It returns an error if the machine has an NVIDIA device.
func GPUs() ([]wire.GPU, error) { return nil, explainUnusedDevice(os.DirFS("/")) }

// ReadGPUUse returns no readings, because this binary was built without GPU support.
func ReadGPUUse(int) (wire.GPUUse, error) { return wire.GPUUse{}, nil }
