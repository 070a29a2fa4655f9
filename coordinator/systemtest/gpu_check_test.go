package systemtest

import (
	"context"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
	"cohort/worker"
)

// bitFlippingGPU gets one bit of a dkt gradient wrong if a step's answers need more than one block of threads. The steps of the
// startup check are smaller.
type bitFlippingGPU struct{ cuda.Device }

func (g bitFlippingGPU) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	err := g.Device.Launch(kernel, blocks, threads, shared, args)
	if err != nil || kernel != "head_rows" || blocks == 1 {
		return err
	}
	const sumsOffset = 9 * 8 // of the field sums in cuda.headArgs
	sums := cuda.Pointer(binary.LittleEndian.Uint64(args[sumsOffset:]))
	if sums == 0 { // a validation has no gradients
		return nil
	}
	sum := make([]byte, 8)
	if err := g.Read(sum, sums); err != nil {
		return err
	}
	sum[3] ^= 1 // bit 24 is large enough to change the weights
	return g.Write(sums, sum)
}

// The faulty GPU passes the startup check, but computes a full batch wrongly.
func TestGPUCheck_CatchesOneWrongBitOnOneWorker(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("trains on interpreted GPUs: make test-all runs it")
	}
	const job = "train: {gpu: %s, batch: 8, epochs: 2}\n"
	want := trainOnMachine(t, nil, fmt.Sprintf(job, "none"))[0]
	healthy := kerneltest.Interpreted{Profile: "L4"}.Start(t)
	faulty := bitFlippingGPU{healthy}

	for name, c := range map[string]struct {
		gpu     string
		devices []cuda.Device
		waits   bool
	}{
		"continues on the CPU":     {gpu: "auto", devices: []cuda.Device{faulty}},
		"continues on another GPU": {gpu: "1", devices: []cuda.Device{faulty, healthy}},
		"waits for a GPU":          {gpu: "1", devices: []cuda.Device{faulty}, waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &simCluster{t: t, ids: []string{"c1"}, configureWorker: withGPUs(c.devices...)}
				startSimCluster(w, seedtest.Seed(t))
				defer w.close()
				w.leader()
				w.startWorker("w1")
				api := w.client("person")
				submitted, err := api.Submit(t.Context(), fmt.Sprintf("name: job\n"+gpuJob+job, w.putGPULog(), c.gpu))
				if err != nil {
					t.Fatal(err)
				}
				if c.waits {
					w.await("the job's explanation", time.Minute, func() bool {
						return strings.Contains(w.status(api, submitted.ID).Reason, "GPU 0 of worker w1 is suspended")
					})
					<-time.After(2 * time.Minute) // simulated time, in which another suspension would be lifted
					w.configureWorker = withGPUs(healthy)
					w.startWorker("w2")
				}
				if got := w.awaitWeights(api, submitted.ID); got != want {
					t.Errorf("weights = %s, want %s", got, want)
				}
				w.expectOnlyFirstGPUSuspended()
				w.expectTrainingRepeatedWithoutFailure(submitted.ID)
			})
		})
	}
}

// withGPUs returns a function that gives a worker the devices as its GPUs.
func withGPUs(devices ...cuda.Device) func(*worker.Config) {
	return func(c *worker.Config) {
		c.GPUs = make([]wire.GPU, len(devices))
		c.OpenGPU = func(_ context.Context, o cuda.Options) (cuda.Device, error) { return devices[o.Ordinal], nil }
	}
}

// expectOnlyFirstGPUSuspended checks that a training step has suspended GPU 0 of worker w1, and nothing else of that worker.
func (w *simCluster) expectOnlyFirstGPUSuspended() {
	w.t.Helper()
	n, _ := w.coordinators["c1"].State().Read().Node(nil, "w1")
	if !n.Usable() {
		w.t.Errorf("the worker is not usable: %s", n.DescribeSuspensions())
	}
	if got, want := n.GPUs[0].Fault, "its first training step differed"; !strings.Contains(got, want) {
		w.t.Errorf("fault of GPU 0 = %q, want %q in it", got, want)
	}
	for _, gpu := range n.GPUs[1:] {
		if gpu.Fault != "" {
			w.t.Errorf("fault of another GPU = %q, want none", gpu.Fault)
		}
	}
}

// expectTrainingRepeatedWithoutFailure checks that a job's training task ran twice, and used no retry.
func (w *simCluster) expectTrainingRepeatedWithoutFailure(job string) {
	w.t.Helper()
	task := w.coordinators["c1"].State().Read().Tasks(nil, job, "train")[0]
	if task.Attempt != 2 {
		w.t.Errorf("attempts = %d, want 2", task.Attempt)
	}
	if task.Failures != 0 {
		w.t.Errorf("failures = %d, want 0", task.Failures)
	}
}
