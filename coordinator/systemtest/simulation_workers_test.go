package systemtest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/simulate"
	"cohort/worker"
)

// ailment is the condition of a simulated worker's machine.
type ailment string

const (
	healthy      ailment = ""
	busyMachine  ailment = "a busy machine" // healthy, but slow
	fullDisk     ailment = "a full disk"
	frozenDisk   ailment = "a frozen disk"
	failingTasks ailment = "failing tasks" // the worker's own checks pass
	crashes      ailment = "crashes"
	wrongNumbers ailment = "wrong numbers" // tasks fail, and so does the check of the arithmetic
)

// workerMachine injects an ailment into a worker's checks, and into its tasks' access to blobs.
type workerMachine struct {
	lake.Blobs
	ailment atomic.Value
}

func (m *workerMachine) set(a ailment) { m.ailment.Store(a) }

func (m *workerMachine) has(a ailment) bool { return m.ailment.Load() == a }

func (m *workerMachine) install(c *worker.Config) {
	m.Blobs = c.Blobs
	c.Blobs = m
	c.WriteDisk = func(ctx context.Context, _ string) error { return m.useDisk(ctx, 12*time.Second) }
	c.CheckArithmetic = func(context.Context) error {
		if m.has(wrongNumbers) {
			return errors.New("a known answer differs")
		}
		return nil
	}
}

// useDisk simulates an access to the disk, which takes the given time on a busy machine.
func (m *workerMachine) useDisk(ctx context.Context, busy time.Duration) error {
	start := time.Now()
	for ctx.Err() == nil && (m.has(frozenDisk) || (m.has(busyMachine) && time.Since(start) < busy)) {
		sleep(100 * time.Millisecond)
	}
	if m.has(fullDisk) {
		return &fs.PathError{Op: "write", Path: "file", Err: syscall.ENOSPC}
	}
	return ctx.Err()
}

func (m *workerMachine) work(ctx context.Context) error {
	if m.has(failingTasks) || m.has(wrongNumbers) {
		return lake.ErrCorrupt
	}
	return m.useDisk(ctx, 500*time.Millisecond)
}

// unreadable is the content of a blob that no worker can read.
const unreadable = "unreadable"

func (m *workerMachine) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	if err := m.work(ctx); err != nil {
		return nil, err
	}
	if hash == fmt.Sprintf("%x", sha256.Sum256([]byte(unreadable))) {
		return nil, &fs.PathError{Op: "read", Path: "file", Err: syscall.EIO}
	}
	return m.Blobs.Get(ctx, hash)
}

func (m *workerMachine) Put(ctx context.Context, r io.Reader) (string, int64, error) {
	if err := m.work(ctx); err != nil {
		return "", 0, err
	}
	return m.Blobs.Put(ctx, r)
}

// workerSimulation is a simulated cluster with one coordinator, whose workers have ailments.
type workerSimulation struct {
	*simCluster
	api      *client.Client
	machines map[string]*workerMachine
}

func newWorkerSimulation(t *testing.T, seed uint64, workers ...string) *workerSimulation {
	t.Helper()
	s := &workerSimulation{machines: map[string]*workerMachine{}}
	s.simCluster = startSimCluster(&simCluster{t: t, ids: coordinatorIDs[:1]}, seed)
	s.net.Delay(5*time.Millisecond, 30*time.Millisecond) // so that training takes several seconds
	s.configureWorker = func(c *worker.Config) {
		s.machines[c.ID] = &workerMachine{}
		s.machines[c.ID].install(c)
	}
	s.leader()
	s.api = s.client("laptop")
	for _, id := range workers {
		s.startWorker(id)
		s.must(s.workers[id].Ready(t.Context()))
	}
	return s
}

func (s *workerSimulation) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *workerSimulation) submit(spec string) (job string) {
	s.t.Helper()
	r, err := s.api.Submit(s.t.Context(), spec)
	s.must(err)
	return r.ID
}

// train submits chaosJob for up to three workers.
func (s *workerSimulation) train() (job string) {
	s.t.Helper()
	var events bytes.Buffer
	_, err := simulate.WriteCSV(&events, simulate.Config{Students: 30, Skills: 4, Answers: 10, Seed: 5})
	s.must(err)
	hash, _, err := s.blobs.Put(s.t.Context(), &events)
	s.must(err)
	return s.submit(strings.Replace(fmt.Sprintf(chaosJob, hash), "max: 2", "max: 3", 1))
}

func (s *workerSimulation) hasEnded(job string) bool {
	j, _ := s.coordinators["c1"].State().Read().Job(nil, job)
	return j.Status.Final()
}

func (s *workerSimulation) node(id string) *wire.Node {
	n, _ := s.coordinators["c1"].State().Read().Node(nil, id)
	return n
}

// restart kills a worker, and starts a healthy process after a pause.
func (s *workerSimulation) restart(id string, pause time.Duration) {
	s.must(s.workers[id].Close())
	sleep(pause)
	s.startWorker(id)
}

// checkTraining waits for a training job, checks its weights, and returns its duration.
func (s *workerSimulation) checkTraining(job string) time.Duration {
	s.t.Helper()
	s.await("the training", 10*time.Minute, func() bool { return s.hasEnded(job) })
	j := s.status(s.api, job)
	var hash string
	if json.Unmarshal(j.Result["weights_sha256"], &hash) != nil || hash != chaosHash {
		s.t.Errorf("the training is %s (%s), its weights are %q, want %s", j.Status, j.Reason, hash, chaosHash)
	}
	return time.Duration(j.Ended-j.Submitted) * time.Millisecond
}

func (s *workerSimulation) checkNeverSuspended(workers ...string) {
	s.t.Helper()
	for _, id := range workers {
		if h := s.node(id).Health; h.Suspensions > 0 {
			s.t.Errorf("the healthy worker %s was suspended: %+v", id, h.Suspension)
		}
	}
}

// simulateSickWorker trains while w1 has an ailment, which begins before the job or at a random time during it. It
// returns the job's duration.
func simulateSickWorker(t *testing.T, seed uint64, a ailment, within time.Duration) time.Duration {
	s := newWorkerSimulation(t, seed, "w1", "w2", "w3")
	defer s.close()
	chance := rand.New(rand.NewPCG(seed, 5))
	if seed%2 == 0 {
		s.machines["w1"].set(a)
	}
	job := s.train()
	sleep(time.Duration(seed%2) * time.Duration(chance.Int64N(int64(within))))
	s.machines["w1"].set(a)
	for end := time.Now().Add(10 * time.Minute); a == crashes && !s.hasEnded(job) && time.Now().Before(end); {
		if len(s.coordinators["c1"].State().Read().TasksOf(nil, "w1")) > 0 {
			s.restart("w1", time.Second)
			s.must(s.workers["w1"].Ready(t.Context()))
		}
		sleep(50 * time.Millisecond)
	}
	took := s.checkTraining(job)
	t.Logf("took %v; suspensions of w1: %d; %s", took, s.node("w1").Health.Suspensions, s.node("w1").DescribeSuspensions())
	s.checkNeverSuspended("w2", "w3")
	if a == fullDisk || a == frozenDisk {
		s.await("the suspension", time.Minute, func() bool { return !s.node("w1").Usable() })
		waiting := s.status(s.api, s.submit("name: idle\nkind: graph\nstages: [{name: only, kind: idle}]\n"))
		if !strings.Contains(waiting.Warning, "w1") {
			t.Errorf("got the warning %q, want it to name w1", waiting.Warning)
		}
	}
	s.machines["w1"].set(healthy)
	if a == wrongNumbers {
		s.restart("w1", 0)
	}
	s.await("the return", 5*time.Minute, func() bool { return s.node("w1").Usable() })
	return took
}

// One of three workers is sick. The job must end with the usual weights, at most 30 simulated seconds later than on the
// two healthy workers. The ailment is present from the start for even seeds.
func TestSimulatedChaos_JobFinishesDespiteUnhealthyWorker(t *testing.T) {
	t.Parallel()
	forEachSeed(t, 2, func(t *testing.T, seed uint64) {
		var usual time.Duration
		synctest.Test(t, func(t *testing.T) {
			s := newWorkerSimulation(t, seed, "w2", "w3")
			defer s.close()
			usual = s.checkTraining(s.train())
		})
		for _, a := range []ailment{fullDisk, frozenDisk, failingTasks, crashes, wrongNumbers} {
			t.Run(string(a), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					if took := simulateSickWorker(t, seed, a, usual); took > usual+30*time.Second {
						t.Errorf("the job took %v, want at most 30 s more than %v", took, usual)
					}
				})
			})
		}
	})
}

// badJobs returns job files that fail by themselves: once, always, and by a timeout.
func badJobs() []string {
	const graph = "name: bad\nkind: graph\nstages: [{name: only, %s}]\n"
	return []string{
		failingJob("flaky"),
		fmt.Sprintf(graph, "kind: noop, tasks: 4, retries: 2, settings: {fail_attempts: 100}"),
		fmt.Sprintf(graph, "kind: idle, run: batch, retries: 2, timeout: 1s"),
	}
}

// submitUnreadable submits a training job whose import fails on every worker, with an error that a worker could have
// caused; see workerMachine.Get.
func (s *workerSimulation) submitUnreadable() (job string) {
	hash, _, err := s.blobs.Put(s.t.Context(), strings.NewReader(unreadable))
	s.must(err)
	return s.submit(fmt.Sprintf(chaosJob, hash))
}

// simulateHealthyWorkers trains while workers are busy, cut off or restarted, and other jobs fail.
func simulateHealthyWorkers(t *testing.T, seed uint64) {
	workers := []string{"w1", "w2", "w3"}
	s := newWorkerSimulation(t, seed, workers...)
	defer s.close()
	chance := rand.New(rand.NewPCG(seed, 6))
	training := s.train()
	var bad []string
	kills := map[string]int{}
	for range 20 {
		id := workers[chance.IntN(len(workers))]
		pause := time.Duration(chance.IntN(8000)) * time.Millisecond
		switch chance.IntN(8) {
		case 0, 1:
			s.machines[id].set(busyMachine)
		case 2:
			s.net.Isolate(id)
			sleep(pause)
			s.net.Heal(id)
		case 3:
			kills[id]++
			if kills[id] < 3 { // a third kill would be the ailment "crashes"
				s.restart(id, pause)
			}
		case 4:
			bad = append(bad, s.submitUnreadable())
		default:
			bad = append(bad, s.submit(badJobs()[chance.IntN(len(badJobs()))]))
		}
		sleep(pause / 4)
	}
	s.checkTraining(training)
	for _, job := range bad {
		s.await("job "+job, 5*time.Minute, func() bool { return s.hasEnded(job) })
	}
	s.checkNeverSuspended(workers...)
}

func TestSimulatedChaos_SuspendsNoHealthyWorker(t *testing.T) {
	t.Parallel()
	forEachSeed(t, 4, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) { simulateHealthyWorkers(t, seed) })
	})
}
