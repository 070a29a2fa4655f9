//go:build gpu

package device

import (
	"github.com/NVIDIA/go-nvml/pkg/dl"
	"github.com/NVIDIA/go-nvml/pkg/nvml"

	"cohort/coordinator/wire"
	"cohort/kernels/cuda"
)

// GPUs returns the GPUs that this process may use. If the machine has a driver but no GPU can be
// used, the error says why.
func GPUs() ([]wire.GPU, error) {
	found, err := cuda.GPUs()
	if err != nil || len(found) == 0 {
		return nil, err
	}
	driver := driverVersion()
	all := make([]wire.GPU, len(found))
	for k, g := range found {
		all[k] = wire.GPU{Name: g.Name, MemoryMB: g.Memory >> 20, Driver: driver, Capability: g.Capability, Exclusive: g.Exclusive}
	}
	return all, nil
}

// driverVersion returns the driver version for display, or "" if NVML cannot report it. NVML's functions are bound
// lazily, and calling a missing function crashes the process, so driverVersion looks them up first.
func driverVersion() string {
	library := dl.New("libnvidia-ml.so.1", dl.RTLD_LAZY|dl.RTLD_GLOBAL)
	if library.Open() != nil {
		return ""
	}
	defer library.Close() //nolint:errcheck // a failure here is harmless
	for _, name := range []string{"nvmlInit_v2", "nvmlSystemGetDriverVersion", "nvmlShutdown"} {
		if library.Lookup(name) != nil {
			return ""
		}
	}
	if nvml.Init() != nvml.SUCCESS {
		return ""
	}
	defer nvml.Shutdown() //nolint:errcheck // a failure here is harmless
	version, _ := nvml.SystemGetDriverVersion()
	return version
}

const noGPUReason = "CUDA found no GPU: check that libcuda.so.1 can be loaded, that this process may open /dev/nvidia*, and CUDA_VISIBLE_DEVICES"
