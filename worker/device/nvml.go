//go:build gpu

package device

import (
	"errors"
	"fmt"
	"sync"

	"github.com/NVIDIA/go-nvml/pkg/dl"
	"github.com/NVIDIA/go-nvml/pkg/nvml"

	"cohort/coordinator/wire"
	"cohort/kernels/cuda"
)

var loadNVMLOnce = sync.OnceValue(loadNVML) //nolint:gochecknoglobals // the library stays loaded until the process exits

// loadNVML loads and initializes NVML. Its functions are bound lazily, and calling a missing function crashes the process, so
// loadNVML first looks up every function that this file calls.
func loadNVML() error {
	library := dl.New("libnvidia-ml.so.1", dl.RTLD_LAZY|dl.RTLD_GLOBAL)
	if err := library.Open(); err != nil {
		return fmt.Errorf("load NVML: %w", err)
	}
	for _, name := range []string{
		"nvmlInit_v2", "nvmlErrorString", "nvmlSystemGetDriverVersion", "nvmlDeviceGetHandleByUUID",
		"nvmlDeviceGetUtilizationRates", "nvmlDeviceGetMemoryInfo_v2", "nvmlDeviceGetTemperature",
	} {
		if err := library.Lookup(name); err != nil {
			return fmt.Errorf("load NVML: %w", err)
		}
	}
	if code := nvml.Init(); code != nvml.SUCCESS {
		return fmt.Errorf("initialize NVML: %w", code)
	}
	return nil
}

// driverVersion returns the driver version for display, or "" if NVML cannot report it.
func driverVersion() string {
	if loadNVMLOnce() != nil {
		return ""
	}
	version, _ := nvml.SystemGetDriverVersion()
	return version
}

// ReadGPUUse implements ReadGPU with NVML.
func ReadGPUUse(ordinal int) (wire.GPUUse, error) {
	gpu, err := findInNVML(ordinal)
	if err != nil {
		return wire.GPUUse{}, err
	}
	rates, code := gpu.GetUtilizationRates()
	percent, ratesErr := optionalReading("utilization", int64(rates.Gpu), code)
	memory, code := gpu.GetMemoryInfo_v2() // the first version counts the driver's reserved memory as used
	bytes, memoryErr := optionalReading("memory", int64(memory.Used), code)
	temperature, code := gpu.GetTemperature(nvml.TEMPERATURE_GPU)
	celsius, temperatureErr := optionalReading("temperature", int64(temperature), code)
	use := wire.GPUUse{UtilizationPercent: percent, MemoryBytes: bytes, TemperatureCelsius: celsius}
	return use, errors.Join(ratesErr, memoryErr, temperatureErr)
}

// findInNVML returns NVML's handle for a CUDA ordinal. It searches by UUID, because NVML has its own order of the GPUs and
// ignores CUDA_VISIBLE_DEVICES.
func findInNVML(ordinal int) (nvml.Device, error) {
	if err := loadNVMLOnce(); err != nil {
		return nil, err
	}
	uuid, err := cuda.UUID(ordinal)
	if err != nil {
		return nil, err
	}
	gpu, code := nvml.DeviceGetHandleByUUID("GPU-" + uuid)
	if code == nvml.ERROR_NOT_FOUND {
		gpu, code = nvml.DeviceGetHandleByUUID("MIG-" + uuid)
	}
	if code != nvml.SUCCESS {
		return nil, fmt.Errorf("find GPU %s in NVML: %w", uuid, code)
	}
	return gpu, nil
}

// optionalReading returns a query's value if the query succeeded. An unsupported query is not an error.
func optionalReading(name string, value int64, code nvml.Return) (*int64, error) {
	if code == nvml.SUCCESS {
		return &value, nil
	}
	if code == nvml.ERROR_NOT_SUPPORTED {
		return nil, nil //nolint:nilnil // nil means that the value is absent
	}
	return nil, fmt.Errorf("read the %s: %w", name, code)
}
