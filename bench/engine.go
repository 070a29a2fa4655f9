package bench

import (
	"context"
	"errors"
	"strconv"
	"time"

	"cohort/dkt"
	"cohort/kernels"
	"cohort/kernels/cpu"
	"cohort/kernels/cuda"
)

// Engine is a compute backend that can also measure the peak throughput of its hardware.
type Engine interface {
	dkt.Backend
	Peak(d time.Duration) float64 // FLOP/s of a pure FMA loop that runs for d
	Close() error
}

// Hardware selects the compute device: the first GPU, or a number of CPU threads.
type Hardware struct {
	Threads int
	GPU     bool
	BF16    bool // compute matrix products in bf16
}

func (o Hardware) String() string {
	if o.GPU {
		return "gpu-" + string(o.precision())
	}
	if o.BF16 {
		return "bf16-" + strconv.Itoa(o.Threads)
	}
	return strconv.Itoa(o.Threads)
}

func (o Hardware) precision() cuda.Precision {
	if o.BF16 {
		return cuda.BF16
	}
	return cuda.FP32
}

// startGPU opens the first GPU in the same way as a worker's task does. module is passed as cuda.Options.Module.
func startGPU(module string) (cuda.Device, error) {
	return cuda.Start(context.Background(), cuda.Options{Module: module})
}

// open creates an engine. path selects the CPU instruction set, and an empty path selects the fastest.
func (o Hardware) open(s kernels.Shape, path cpu.Path) (Engine, error) {
	if !o.GPU {
		return cpu.New(s, cpu.Options{Threads: o.Threads, Path: path, BF16: o.BF16})
	}
	d, err := startGPU("")
	if err != nil {
		return nil, err
	}
	e, err := cuda.New(s, d, o.precision())
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return e, nil
}
