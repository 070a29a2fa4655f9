//go:build !gpu

package cuda

import "errors"

var errNoCode = errors.New("this binary was built without GPU support: build it with make build-gpu")

// GPUs returns the GPUs that this process may use: none without the build tag gpu.
func GPUs() ([]GPU, error) { return nil, nil }

func driverText(int) string { return "" }

func checkOrdinal(int) error { return errNoCode }

func openGPU(Options) (Device, error) { return nil, errNoCode }
