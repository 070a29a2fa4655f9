package systemtest

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
	"cohort/worker"
)

// dividedJob takes the directory of a lake, train.workers, and further keys.
const dividedJob = `name: weekly
kind: pipeline
source: {kind: lake, lake: {url: %q}}
split: {test: 0.3, valid: 0.2, seed: 1}
model: {kind: rekt}
train: {workers: %d, epochs: 1, batch: 32}
%s
`

// teamStorage is a worker's access to the blobs. It counts the reads.
type teamStorage struct {
	workerMachine
	reads atomic.Int64
}

func (s *teamStorage) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	s.reads.Add(1)
	return s.workerMachine.Get(ctx, hash)
}

// dividedCluster runs a pipeline on a small log, with stages that are divided as if the log were large.
type dividedCluster struct {
	*simCluster
	api     *client.Client
	storage map[string]*teamStorage // by worker
	lakeDir string
	keys    string // further keys of the job file
	weeks   int    // number of runs so far
	job     string // the latest run
}

// withDividedCluster runs a test in simulated time. Each worker has one core.
func withDividedCluster(t *testing.T, workers int, test func(t *testing.T, c *dividedCluster)) {
	t.Helper()
	shortGrace := func(c *coordinator.Config) { c.Retention = wire.Retention{Grace: time.Minute} }
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		c := &dividedCluster{simCluster: w, api: w.client("laptop"), storage: map[string]*teamStorage{}, lakeDir: t.TempDir()}
		w.cores = 1
		w.configureWorker = func(config *worker.Config) {
			storage := &teamStorage{}
			storage.Blobs = w.client(config.ID).Blobs(lake.ErrNotFound, lake.ErrCorrupt)
			c.storage[config.ID] = storage
			config.Blobs = storage
		}
		w.await("the feature level", time.Minute, func() bool { return c.view().Level() == wire.FeatureLevel })
		for k := range workers {
			c.startReadyWorker(fmt.Sprint("w", k+1))
		}
		test(t, c)
	}, shortGrace)
}

func (c *dividedCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *dividedCluster) view() *state.View { return c.coordinators["c1"].State().Read() }

func (c *dividedCluster) startReadyWorker(id string) {
	c.t.Helper()
	c.startWorker(id)
	c.must(c.workers[id].Ready(c.t.Context()))
}

// dividedStudents is enough for every part of a dataset to have students.
const dividedStudents = 96

// dividedStudent returns an ID that is long enough for atresttest.Search.
func dividedStudent(n int) string { return fmt.Sprintf("student-of-the-class-%03d", n) }

// addWeek adds a file with ten answers of each student to the lake. The file repeats its first rows.
func (c *dividedCluster) addWeek(duplicates int) {
	c.t.Helper()
	c.weeks++
	chance := rand.New(rand.NewPCG(uint64(c.weeks), 0))
	var rows []string
	for k := range 10 * dividedStudents {
		order := 10_000*c.weeks + k
		item := chance.IntN(12)
		correct := min(1, chance.IntN(2+item%4))
		rows = append(rows, fmt.Sprintf("%d,%s,q%d,s%d,%d\n", order, dividedStudent(k%dividedStudents), item, item%4, correct))
	}
	rows = append(rows, rows[:duplicates]...)
	text := "order_id,user_id,problem_id,skill_id,correct\n" + strings.Join(rows, "")
	c.must(os.WriteFile(filepath.Join(c.lakeDir, fmt.Sprintf("week%d.csv", c.weeks)), []byte(text), 0o600))
}

// submit starts a run. If divide is true, it divides the stages that the state divides from wire.MinDividedEvents events on.
func (c *dividedCluster) submit(workers int, divide bool) {
	c.t.Helper()
	run := expand.Run{At: time.Now().UnixMilli(), Level: wire.FeatureLevel, State: c.view()}
	s, err := expand.Submit(fmt.Sprintf(dividedJob, c.lakeDir, workers, c.keys), run)
	c.must(err)
	for k := range s.Stages {
		stage := &s.Stages[k]
		if divide && stage.MaxTasks > 0 {
			stage.Run = jobfile.Elastic
			stage.Tasks = stage.MaxTasks
			stage.Min = 1
		}
	}
	c.job = fmt.Sprint("week-", c.weeks)
	job := wire.Job{ID: c.job, Name: s.Spec.Name, Kind: s.Spec.Kind, At: run.At, Spec: s.Text, SpecHash: s.Hash()}
	out, err := proposeCommand(c.t.Context(), c.coordinators["c1"], wire.CmdSubmitJob, wire.SubmitJob{Job: job, Stages: s.Stages})
	c.must(err)
	if out.Code != wire.OK {
		c.t.Fatal(out.Error)
	}
}

// startSecondWeek completes a run on one worker, and starts a divided run that continues its dataset. Computing takes no
// simulated time, so the storage and the network become slow. A test can then act during a stage.
func (c *dividedCluster) startSecondWeek(duplicates int) {
	c.t.Helper()
	c.addWeek(0)
	c.submit(1, false)
	c.awaitEnd(wire.Done)

	c.net.Delay(5*time.Millisecond, 15*time.Millisecond)
	for _, storage := range c.storage {
		storage.set(busyMachine)
	}
	c.addWeek(duplicates)
	c.submit(len(c.workers), true)
}

// awaitEnd waits for the latest run to end with the wanted status.
func (c *dividedCluster) awaitEnd(want wire.Status) wire.JobView {
	c.t.Helper()
	return c.awaitEndWithin(10*time.Minute, want)
}

// awaitEndWithin is awaitEnd with a limit on the simulated time.
func (c *dividedCluster) awaitEndWithin(limit time.Duration, want wire.Status) wire.JobView {
	c.t.Helper()
	c.await("job "+c.job, limit, func() bool {
		j, _ := c.view().Job(nil, c.job)
		return j.Status.Final()
	})
	j, err := c.api.JobStages(c.t.Context(), c.job, "all")
	c.must(err)
	if j.Status != want {
		c.t.Fatalf("job %s is %s (%s), want %s", c.job, j.Status, j.Reason, want)
	}
	return j
}

// awaitDuring waits for a condition, which must come true before a stage ends. It polls faster than a round can be replaced.
func (c *dividedCluster) awaitDuring(stage, what string, ok func() bool) {
	c.t.Helper()
	poll.Every(10*time.Millisecond).Within(10*time.Minute).Until(c.t, what, func() bool {
		s, _ := c.view().Stage(nil, c.job, stage)
		if s.Status.Final() {
			c.t.Fatalf("stage %s is %s (%s), want %s first", stage, s.Status, s.Reason, what)
		}
		return ok()
	})
}

// awaitTeam waits until all workers are members of a stage, and are in the middle of their parts. It returns two of the workers.
// The leader is the member with rank 0 in the first round.
func (c *dividedCluster) awaitTeam(stage string) (leader, helper string) {
	c.t.Helper()
	c.awaitDuring(stage, "a round of all workers", func() bool {
		round, ok := c.view().Round(nil, c.job, stage)
		if !ok {
			return false
		}
		leader = cmp.Or(leader, round.Members[0].Node)
		c.holdMembers(round)
		return len(round.Members) == len(c.workers)
	})
	readsBefore := map[string]int64{}
	for id, storage := range c.storage {
		storage.set(busyMachine)
		readsBefore[id] = storage.reads.Load()
		if id != leader {
			helper = max(helper, id)
		}
	}
	reads := int64(2) // the second read follows the member's first part
	if len(c.workers) > 3 {
		reads = 1 // a member may have only one part
	}
	for id, storage := range c.storage {
		c.awaitDuring(stage, "the reads of "+id, func() bool { return storage.reads.Load() >= readsBefore[id]+reads })
	}
	return leader, helper
}

// holdMembers keeps the members of a round from finishing the stage before the other workers have joined.
func (c *dividedCluster) holdMembers(round *wire.Round) {
	s, _ := c.view().Stage(nil, round.Job, round.Stage)
	if s.Kind == stagekind.Extract && s.Plan == "" {
		return // the stage grows only after its leader has stored the plan
	}
	for _, member := range round.Members {
		c.storage[member.Node].set(frozenDisk)
	}
}

// kill ends a worker as kill -9 does, and starts it again.
func (c *dividedCluster) kill(id string) {
	c.t.Helper()
	c.net.Isolate(id)
	c.must(c.workers[id].Close())
	c.net.Heal(id)
	c.startReadyWorker(id)
	c.storage[id].set(busyMachine)
}
