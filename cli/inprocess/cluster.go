// Package inprocess has the flags, the logger and the checks of commands that run nodes in their own process.
package inprocess

import (
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/kernels/cuda"
)

// CheckGPUAvailable returns an error if the job needs a GPU and this machine has no suitable GPU. No other worker will
// join the local cluster.
func CheckGPUAvailable(t jobfile.TrainSpec) error {
	if _, orCPU, _ := t.GPUShare(); orCPU {
		return nil
	}
	gpus, err := cuda.GPUs()
	need := wire.MinCapability
	if t.Precision == string(cuda.BF16) {
		need = wire.MinCapabilityBF16
	}
	if slices.ContainsFunc(gpus, func(g cuda.GPU) bool { return g.Capability >= need }) {
		return nil
	}
	if len(gpus) > 0 {
		err = fmt.Errorf("no GPU has compute capability %.1f or later", need)
	} else if err == nil {
		_, err = cuda.Open(0, 0)
	}
	return fmt.Errorf("a job with train.gpu set to %q and train.precision set to %q requires a GPU on this machine: %w", t.GPU, t.Precision, err)
}

// ClusterFlags returns the flags of commands that run an in-process cluster.
func ClusterFlags() []cli.Flag {
	return []cli.Flag{
		&cli.IntFlag{Name: "workers", Value: 2, Usage: "run `N` workers in this process"},
		&cli.StringFlag{Name: "kernels", Value: "auto", Usage: "CPU `KERNELS` to use: auto, avx512, avx2, neon or portable; the choice does not affect results"},
	}
}

// ExecFlag returns the flag that lists the programs that in-process workers may run.
func ExecFlag() cli.Flag {
	return &cli.StringSliceFlag{Name: "exec", Usage: "allow \"exec\" stages to run `PROGRAM`, given as a name or as a pattern that matches absolute paths (repeatable)"}
}
