package bench

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// linkKernelCache makes the workers of a "cohort dev" cluster, which has not started yet, keep their kernels in cache.
func linkKernelCache(cache, dataDir string, workers int) error {
	cache, err := filepath.Abs(cache)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(cache, 0o700); err != nil {
		return err
	}
	for k := range workers {
		workerDir := filepath.Join(dataDir, fmt.Sprintf("w%d", k+1))
		if err := os.MkdirAll(workerDir, 0o700); err != nil {
			return err
		}
		if err := os.Symlink(cache, filepath.Join(workerDir, "kernels")); err != nil {
			return err
		}
	}
	return nil
}

// whileGPUsWork calls run, and cancels it with an error if a worker of the cluster at addr suspends a GPU. The job would
// otherwise wait forever, or be timed on the CPU.
func whileGPUsWork(ctx context.Context, addr string, run func(context.Context) error) error {
	api := client.New([]string{addr}, client.Options{})
	defer api.Close()
	check := func() error {
		nodes, _ := api.Nodes(ctx) // the job reports an unreachable cluster
		return findSuspendedGPU(nodes)
	}
	if err := check(); err != nil {
		return err
	}
	running, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	var suspension error
	watcher.Go(func() {
		defer cancel()
		for suspension == nil && sleep.For(running, time.Second) {
			suspension = check()
		}
	})
	err := run(running)
	cancel()
	watcher.Wait()
	return cmp.Or(suspension, check(), err)
}

// findSuspendedGPU returns an error that describes the first suspended GPU, or nil.
func findSuspendedGPU(nodes []wire.NodeView) error {
	for _, node := range nodes {
		for ordinal, gpu := range node.GPUs {
			if gpu.Fault != "" {
				return fmt.Errorf("GPU %d is suspended, because %s", ordinal, gpu.Fault)
			}
		}
	}
	return nil
}
