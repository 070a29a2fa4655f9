//go:build !gpu

package device

import "cohort/coordinator/wire"

// GPUs returns none: this program was built without support for GPUs.
func GPUs() ([]wire.GPU, error) { return nil, nil }

const noGPUReason = `this binary was built without GPU support: see "cohort docs gpu"`
