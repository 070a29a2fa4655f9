package systemtest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
	"cohort/dkt/simulate"
	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
	"cohort/worker"
)

// gpuMachine simulates a worker's four GPUs. An interpreter runs their kernels on the CPU.
type gpuMachine struct {
	devices [4]cuda.Device
	allOpen chan struct{} // closed when tasks have opened all GPUs
	// lostAfter is the number of updates after which the last GPU fails permanently. 0 means never.
	lostAfter int
	wasBusy   bool // set after the first check of GPU 1, which fails as if the GPU were busy

	mu      sync.Mutex
	opened  map[int]bool
	updates [4]int // number of weight updates on each GPU
}

// open blocks until each of the four GPUs has a task, so a job can finish only if four tasks run concurrently.
func (m *gpuMachine) open(ctx context.Context, o cuda.Options) (cuda.Device, error) {
	if o.Share == 0 { // the worker is only checking the GPU
		if o.Ordinal == 1 && !m.wasBusy {
			m.wasBusy = true
			return nil, errors.New("another process has the GPU")
		}
		return m.devices[o.Ordinal], nil
	}
	m.mu.Lock()
	if !m.opened[o.Ordinal] {
		if m.opened[o.Ordinal] = true; len(m.opened) == len(m.devices) {
			close(m.allOpen)
		}
	}
	m.mu.Unlock()
	select {
	case <-m.allOpen:
		return &watchedGPU{m.devices[o.Ordinal], m, o.Ordinal}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (m *gpuMachine) countUpdates() [4]int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.updates
}

// watchedGPU counts its weight updates, and fails as gpuMachine.lostAfter specifies.
type watchedGPU struct {
	cuda.Device
	machine *gpuMachine
	ordinal int
}

func (g *watchedGPU) Launch(kernel string, blocks, threads, shared int, args []byte) error {
	m := g.machine
	m.mu.Lock()
	isLost := g.ordinal == 3 && m.lostAfter > 0 && m.updates[3] >= m.lostAfter
	if kernel == "adam_entries" && !isLost {
		m.updates[g.ordinal]++
	}
	m.mu.Unlock()
	if isLost {
		return fmt.Errorf("%w: it fell off the bus", cuda.ErrLost)
	}
	return g.Device.Launch(kernel, blocks, threads, shared, args)
}

const gpuJob = `kind: pipeline
data: {events: "sha256:%s", window: 12}
validate: {drift: false}
split: {test: 0.2, valid: 0.2, seed: 1}
model: {kind: dkt, embed: 4, hidden: 4, dropout: 0.1}
`

// trainOnMachine runs jobs concurrently on one worker with 16 cores, and returns the hashes of their weights. gpuJob is
// prepended to each job file. The worker has no GPUs if m is nil.
func trainOnMachine(t *testing.T, m *gpuMachine, jobs ...string) (hashes []string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &simCluster{t: t, ids: []string{"c1"}, cores: 16}
		if m != nil {
			m.allOpen, m.opened = make(chan struct{}), map[int]bool{}
			w.configureWorker = func(c *worker.Config) { c.GPUs, c.OpenGPU = make([]wire.GPU, len(m.devices)), m.open }
		}
		startSimCluster(w, seedtest.Seed(t))
		defer w.close()
		w.net.Delay(5*time.Millisecond, 20*time.Millisecond) // so that training outlasts the backoff after a fault
		w.leader()
		w.startWorker("w1")
		hash := w.putGPULog()
		api := w.client("person")
		var ids []string
		for k, job := range jobs {
			if m == nil {
				job = strings.ReplaceAll(job, "gpu: 1", "gpu: none")
			}
			r, err := api.Submit(t.Context(), fmt.Sprintf("name: job%d\n"+gpuJob+job, k, hash))
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, r.ID)
		}
		for _, id := range ids {
			hashes = append(hashes, w.awaitWeights(api, id))
		}
	})
	return hashes
}

// putGPULog stores the log for gpuJob, and returns its hash.
func (w *simCluster) putGPULog() string {
	w.t.Helper()
	var events bytes.Buffer
	if _, err := simulate.WriteCSV(&events, simulate.Config{Students: 40, Skills: 4, Answers: 10, Seed: 5}); err != nil {
		w.t.Fatal(err)
	}
	hash, _, err := w.blobs.Put(w.t.Context(), &events)
	if err != nil {
		w.t.Fatal(err)
	}
	return hash
}

func (w *simCluster) awaitWeights(api *client.Client, job string) (hash string) {
	w.t.Helper()
	w.await("the end of "+job, 5*time.Minute, func() bool { return w.status(api, job).Status.Final() })
	if j := w.status(api, job); j.Status != wire.Done || json.Unmarshal(j.Result["weights_sha256"], &hash) != nil {
		w.t.Fatalf("%s is %s: %s", job, j.Status, j.Reason)
	}
	return hash
}

// trainOnFourGPUs runs jobs on four GPUs and again on CPUs, and checks that the weights are equal. It returns the
// number of weight updates on each GPU.
func trainOnFourGPUs(t *testing.T, lostAfter int, jobs ...string) [4]int {
	t.Helper()
	if testing.Short() {
		t.Skip("trains on interpreted GPUs: make test-all runs it")
	}
	m := &gpuMachine{lostAfter: lostAfter}
	for k := range m.devices {
		m.devices[k] = kerneltest.Interpreted{Profile: "L4"}.Start(t)
	}
	got, want := trainOnMachine(t, m, jobs...), trainOnMachine(t, nil, jobs...)
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got the weights %v on GPUs, and %v on CPUs", got, want)
	}
	updates := m.countUpdates()
	t.Logf("updates by GPU: %v; weights: %.12s", updates, got)
	if min(updates[0], updates[1], updates[2], updates[3]) <= 1 {
		t.Errorf("got the updates %v by GPU, want more than the check's update on each", updates)
	}
	return updates
}

func TestFourGPUs_RunFourJobsAtOnce(t *testing.T) {
	t.Parallel()
	var jobs []string
	for seed := range 4 {
		jobs = append(jobs, fmt.Sprintf("train: {gpu: 1, batch: 8, epochs: 2, seed: %d}\n", 1+seed))
	}
	trainOnFourGPUs(t, 0, jobs...)
}

func TestFourGPUs_RunOneTrialPerGPU(t *testing.T) {
	t.Parallel()
	trainOnFourGPUs(t, 0, "train: {gpu: 1, batch: 8, epochs: 2}\ntune: {trials: 4, lag: 4, rungs: [1], space: {train.lr: {low: 0.001, high: 0.1}}}\n")
}

func TestFourGPUs_ContinueTrainingAfterLosingOneGPU(t *testing.T) {
	t.Parallel()
	const lostAfter, steps = 5, 3 * 20
	updates := trainOnFourGPUs(t, lostAfter, "train: {workers: 4, gpu: 1, batch: 12, epochs: 20, patience: 0}\n")
	if updates[3] != lostAfter || min(updates[0], updates[1], updates[2]) < steps/2 {
		t.Errorf("got the updates %v by GPU, want %d on the last GPU and all steps on the others", updates, lostAfter)
	}
}
