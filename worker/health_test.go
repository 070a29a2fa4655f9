package worker

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/metrics/machine"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
	"cohort/worker/device"
)

func startWith(t *testing.T, cfg Config) *Node {
	t.Helper()
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// registeredAfter returns the newest registration after d of simulated time.
func (c *cluster) registeredAfter(d time.Duration) wire.Node {
	sleep.For(context.Background(), d)
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[len(c.nodes)-1]
}

func TestCheckMachine_BlamesAFullDiskOnlyOnAnIdleWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		cfg := testConfig(t, c)
		var full atomic.Bool
		cfg.WriteDisk = func(context.Context, string) error {
			if full.Load() {
				return syscall.ENOSPC
			}
			return nil
		}
		defer closeNode(t, c, startWith(t, cfg))
		c.assign("job/stage/0", stagekind.Idle, jobfile.Batch, "{}")
		c.registeredAfter(time.Second)
		full.Store(true)
		if f := c.registeredAfter(time.Minute).Fault; f != nil {
			t.Errorf("while a task runs: got %+v, want no fault", f)
		}
		c.update(func() { clear(c.assignments) })
		if f := c.registeredAfter(2 * checkEvery).Fault; f == nil || f.Evidence != wire.EvidenceCheck {
			t.Errorf("after the task: got %+v, want a failed check", f)
		}
		full.Store(false)
		if f := c.registeredAfter(2 * checkEvery).Fault; f != nil {
			t.Errorf("with free space: got %+v, want no fault", f)
		}
	})
}

func TestCheckArithmetic_StopsAllTasksUntilARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		cfg := testConfig(t, c)
		cfg.CheckArithmetic = func(context.Context) error { return errors.New("1 + 1 = 3") }
		defer closeNode(t, c, startWith(t, cfg))
		c.assign("job/stage/0", stagekind.Noop, jobfile.Batch, "{}")
		f := c.registeredAfter(time.Minute).Fault
		c.update(func() {
			if f == nil || f.Evidence != wire.EvidenceProof || len(c.nodes) != 1 {
				t.Errorf("got %+v in registration %d, want a proof in the first and only one", f, len(c.nodes))
			}
			if len(c.results) != 1 || c.results[0].Error == "" {
				t.Errorf("got the results %+v, want an error", c.results)
			}
		})
	})
}

func TestWriteTempFile_LeavesNothingBehind(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := writeTempFile(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("got the files %v, want none", left)
	}
	if err := describeDiskError(writeTempFile(t.Context(), filepath.Join(dir, "missing"))); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("in a missing directory: got %v, want %v", err, os.ErrNotExist)
	}
}

func TestMemoryFault_NeedsAlmostNoAvailableMemory(t *testing.T) {
	t.Parallel()
	for available, want := range map[int64]bool{minAvailableMemory: false, minAvailableMemory - 1: true} {
		if got := memoryFault(machine.Usage{AllMemory: 1 << 30, MemoryBytes: 1<<30 - available}, true); (got != "") != want {
			t.Errorf("%d bytes available: got %q, want a fault: %t", available, got, want)
		}
	}
	if got := memoryFault(machine.Usage{}, false); got != "" {
		t.Errorf("unknown usage: got %q, want no fault", got)
	}
}

func TestWatchGPU_OffersTheGPUAgainAfterAGrowingPause(t *testing.T) {
	sound := kerneltest.Interpreted{Profile: "T4"}.Start(t)
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		cfg := testConfig(t, c)
		cfg.GPUs = []wire.GPU{{Name: "held by another program"}}
		var opened atomic.Int32
		cfg.OpenGPU = func(context.Context, cuda.Options) (cuda.Device, error) {
			if opened.Add(1) <= 2 {
				return nil, errors.New("CUDA error 46")
			}
			return sound, nil
		}
		defer closeNode(t, c, startWith(t, cfg))
		if n := c.registeredAfter(3 * firstGPUPause); n.Resources.GPUs[0] != 0 || n.GPUs[0].Fault == "" {
			t.Errorf("before the third check: got %+v, want a suspended GPU", n.GPUs)
		}
		if n := c.registeredAfter(firstGPUPause); n.Resources.GPUs[0] != 100 || n.GPUs[0].Fault != "" {
			t.Errorf("after the third check: got %+v, want a usable GPU", n.GPUs)
		}
	})
}

func TestLimitFault_AsksLessOfASmallWorker(t *testing.T) {
	t.Parallel()
	for limit, want := range map[device.MemoryLimit]bool{
		{Bytes: 4096 << 20, Used: 4000 << 20}: false,
		{Bytes: 4096 << 20, Used: 4050 << 20}: true,
		{Bytes: 80 << 20, Used: 40 << 20}:     false,
		{Bytes: 80 << 20, Used: 78 << 20}:     true,
	} {
		if got := limitFault([]device.MemoryLimit{limit}); (got != "") != want {
			t.Errorf("%+v: got %q, want a fault: %t", limit, got, want)
		}
	}
}

func TestCheckMachine_AppliesTheMemoryLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		cfg := testConfig(t, c)
		cfg.MemoryLimitMB = 1
		defer closeNode(t, c, startWith(t, cfg))
		if f := c.registeredAfter(time.Second).Fault; f == nil || f.Evidence != wire.EvidenceCheck {
			t.Errorf("got %+v, want a failed check", f)
		}
	})
}
