package worker

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"cohort/coordinator/wire"
	"cohort/kernels/cuda"
)

var busyGPU = wire.GPUUse{UtilizationPercent: new(int64(87)), MemoryBytes: new(int64(0)), TemperatureCelsius: new(int64(71))}

// startWithHungGPU starts a node whose GPU 0 does not respond until the node has closed, and whose GPU 1 reports busyGPU.
func startWithHungGPU(t *testing.T, c *cluster) *Node {
	t.Helper()
	closed := make(chan struct{})
	cfg := testConfig(t, c)
	cfg.GPUs = []wire.GPU{{Name: "T4", MemoryMB: 1}, {Name: "L4", MemoryMB: 2}}
	cfg.OpenGPU = func(context.Context, cuda.Options) (cuda.Device, error) { return nil, cuda.ErrLost }
	cfg.ReadGPU = func(ordinal int) (wire.GPUUse, error) {
		if ordinal == 0 {
			<-closed
		}
		return busyGPU, nil
	}
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		closeNode(t, c, n)
		close(closed)
	})
	synctest.Wait()
	return n
}

func TestRenew_ReportsGPUUseWhileAReadHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster()
		n := startWithHungGPU(t, c)
		n.renewSoon()
		synctest.Wait()
		c.mu.Lock()
		defer c.mu.Unlock()
		if diff := cmp.Diff([]wire.GPUUse{{}, busyGPU}, c.gpuUse); diff != "" {
			t.Errorf("readings in the renewal (-want +got):\n%s", diff)
		}
	})
}

func TestGPUMetrics_OmitAbsentReadings(t *testing.T) {
	want, err := os.ReadFile("testdata/gpu_metrics.txt")
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		n := startWithHungGPU(t, newCluster())
		if err := testutil.CollectAndCompare(n.GPUMetrics(), bytes.NewReader(want)); err != nil {
			t.Error(err)
		}
	})
}

func TestCheckHasGPU_AcceptsSuspendedGPUs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWithHungGPU(t, newCluster())
		if err := n.CheckHasGPU(); err != nil {
			t.Errorf("error = %v, want nil", err)
		}
	})
}

func TestCheckHasGPU_ReturnsTheLoggedReason(t *testing.T) {
	reason := errors.New("libcuda.so.1 is missing")
	var log strings.Builder
	cfg := testConfig(t, newCluster())
	cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
	cfg.GPUs = []wire.GPU{}
	cfg.noGPUReason = reason
	cfg.fillDefaults()
	if !strings.Contains(log.String(), reason.Error()) {
		t.Errorf("log = %q, want it to contain %q", log.String(), reason)
	}
	n := &Node{cfg: cfg}
	if err := n.CheckHasGPU(); !errors.Is(err, reason) {
		t.Errorf("error = %v, want %v", err, reason)
	}
}

func TestFillDefaults_LeavesGPUsToThePeerThatOffersThem(t *testing.T) {
	cfg := testConfig(t, newCluster())
	cfg.GPUs = []wire.GPU{{Name: "L4"}}
	cfg.PeerOffersGPUs = true
	cfg.fillDefaults()
	if got := cfg.Resources.GPUs; got != (wire.GPUs{}) {
		t.Errorf("offered GPUs = %v, want none", got)
	}
}
