package systemtest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
	"cohort/dkt/simulate"
)

// elasticHash is the expected hash of the test job's final weights, regardless of the number of workers and of any
// faults.
const elasticHash = "b2809f8d64fa2f6bd13e3c3b36ee90e09d30a28bc0b75452a5315ee5f6e4c5c3"

// trainingSimulation is a simulated cluster whose workers train one job.
type trainingSimulation struct {
	*simCluster
	api     *client.Client
	events  string // hash of the blob with the students' answers
	job     string
	started int // workers started so far
	stepLog stepLog
}

// stepLog is a slog.Handler that records only the times at which training steps finish.
type stepLog struct {
	slog.Handler // nil; embedded only to satisfy the interface
	mu           sync.Mutex
	at           []time.Time
}

func (*stepLog) Enabled(context.Context, slog.Level) bool { return true }
func (p *stepLog) WithAttrs([]slog.Attr) slog.Handler     { return p }

func (p *stepLog) Handle(_ context.Context, r slog.Record) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.Message == "step done" {
		p.at = append(p.at, r.Time)
	}
	return nil
}

// longestPauses returns the longest gap between two steps before the given moment, and the longest gap after it.
func (p *stepLog) longestPauses(moment time.Time) (before, after time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for k := 1; k < len(p.at); k++ {
		if pause := p.at[k].Sub(p.at[k-1]); p.at[k].Before(moment) {
			before = max(before, pause)
		} else {
			after = max(after, pause)
		}
	}
	return before, after
}

// newTrainingSimulation starts workers and submits the job. Each worker has one core, because with steps this small a
// second thread would only poll.
func newTrainingSimulation(t *testing.T, seed uint64, workers, minWorkers int) *trainingSimulation {
	t.Helper()
	s := &trainingSimulation{simCluster: startSimCluster(&simCluster{t: t, ids: coordinatorIDs, cores: 1}, seed)}
	if os.Getenv("COHORT_LOG") == "" {
		s.log = slog.New(&s.stepLog) // the workers' logger
	}
	s.net.Delay(5*time.Millisecond, 15*time.Millisecond) // so that steps take time
	s.leader()
	for range workers {
		s.addWorker()
	}
	s.api = s.client("laptop")
	s.await("the workers", time.Minute, func() bool {
		nodes, err := s.api.Nodes(t.Context())
		return err == nil && len(nodes) == workers
	})
	var events bytes.Buffer
	if _, err := simulate.WriteCSV(&events, simulate.Config{Students: 60, Skills: 4, Answers: 12, Seed: 5}); err != nil {
		t.Fatal(err)
	}
	hash, _, err := s.blobs.Put(t.Context(), &events)
	if err != nil {
		t.Fatal(err)
	}
	s.events = hash
	s.job = s.submit("school", 0, 30, fmt.Sprintf("{min: %d, max: 16, grow: always}", minWorkers))
	return s
}

// submit submits a training job with the simulation's data and returns its ID.
func (s *trainingSimulation) submit(name string, priority, epochs int, workers string) (id string) {
	s.t.Helper()
	s.await("a submitted job", time.Minute, func() bool {
		r, err := s.api.Submit(s.t.Context(), fmt.Sprintf(`name: %s
kind: train
priority: %d
data: {events: "sha256:%s", window: 20}
split: {test: 0.2, valid: 0.2, seed: 1}
model: {embed: 8, hidden: 8, dropout: 0.1}
train: {workers: %s, batch: 4, epochs: %d, patience: 0, lr: 0.01}
`, name, priority, s.events, workers, epochs))
		id = r.ID
		return err == nil
	})
	return id
}

// addWorker starts another worker and returns its ID.
func (s *trainingSimulation) addWorker() string {
	s.started++
	id := fmt.Sprint("w", s.started)
	s.startWorker(id)
	return id
}

func (s *trainingSimulation) view() wire.JobView {
	j, _, err := s.api.Job(s.t.Context(), s.job, 0, 0)
	if err != nil {
		return wire.JobView{}
	}
	return j
}

// awaitEpoch waits until epoch n has begun or the job has ended.
func (s *trainingSimulation) awaitEpoch(n int) {
	s.t.Helper()
	s.await(fmt.Sprint("epoch ", n), 5*time.Minute, func() bool {
		j := s.view()
		return j.Epoch >= n || j.Status.Final()
	})
}

// awaitEnd waits for the job to end. It checks the weights, and that the metrics of all epochs are stored.
func (s *trainingSimulation) awaitEnd() *wire.TrainingView {
	s.t.Helper()
	s.await("the job", 10*time.Minute, func() bool { return s.view().Status.Final() })
	j := s.view()
	var hash string
	if err := json.Unmarshal(j.Result["weights_sha256"], &hash); err != nil || hash != elasticHash {
		s.t.Errorf("the job is %s (%s), its weights are %q, want %s", j.Status, j.Reason, hash, elasticHash)
	}
	m, _, err := s.api.JobMetrics(s.t.Context(), s.job, 0, 0)
	if err != nil || len(m.Stages) != 1 || len(m.Stages[0].Epochs) != 30 || m.Stages[0].Planned != 30 {
		s.t.Errorf("the metrics of 30 epochs are %+v, %v", m, err)
	}
	checkWorkerHistory(s.t, j.Training)
	return j.Training
}

// checkWorkerHistory checks that the workers of a finished training run account for each step and for all of the work.
func checkWorkerHistory(t *testing.T, training *wire.TrainingView) {
	t.Helper()
	covered := int64(0)
	work := 0.0
	finishedAt := int64(0)
	for _, w := range training.Workers {
		if w.FirstStep > covered+1 {
			t.Errorf("no worker has the steps %d to %d: %+v", covered+1, w.FirstStep-1, training.Workers)
		}
		if w.Left == "" {
			t.Errorf("worker %s still trains, want it to have left", w.Node)
		}
		if w.Left == wire.WorkerFinished {
			finishedAt = max(finishedAt, w.LastStep)
		}
		covered = max(covered, w.LastStep)
		work += w.Fraction
	}
	if finishedAt == 0 || finishedAt%30 != 0 {
		t.Errorf("the training run finished at step %d, want the end of epoch 30", finishedAt)
	}
	if math.Abs(work-1) > 1e-9 {
		t.Errorf("the workers' fractions add up to %v, want 1", work)
	}
}

// kill stops a worker as kill -9 does: the others only see that its connections are reset.
func (s *trainingSimulation) kill(id string) {
	s.net.Isolate(id)
	if err := s.workers[id].Close(); err != nil {
		s.t.Error(err)
	}
	delete(s.workers, id)
	s.net.Heal(id)
}

func (s *trainingSimulation) drain(id string) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	if err := s.workers[id].Drain(ctx); err != nil {
		s.t.Error(err)
	}
	if err := s.workers[id].Close(); err != nil {
		s.t.Error(err)
	}
	delete(s.workers, id)
}

// anyWorker returns the ID of a random running worker.
func (s *trainingSimulation) anyWorker(chance *rand.Rand) string {
	ids := []string{}
	for id := range s.workers {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids[chance.IntN(len(ids))]
}

// disturbances returns the faults and membership changes that a test can inject into a training run, by name.
func disturbances() map[string]func(s *trainingSimulation, chance *rand.Rand) {
	return map[string]func(s *trainingSimulation, chance *rand.Rand){
		"nothing": func(*trainingSimulation, *rand.Rand) {},
		"kill": func(s *trainingSimulation, chance *rand.Rand) {
			s.kill(s.anyWorker(chance))
			s.addWorker()
		},
		"kills": func(s *trainingSimulation, chance *rand.Rand) {
			for range 3 {
				s.kill(s.anyWorker(chance))
				s.addWorker()
				sleep(2 * time.Second)
			}
		},
		"silent-within-lease": func(s *trainingSimulation, chance *rand.Rand) {
			id := s.anyWorker(chance)
			s.net.Silence(id)
			sleep(2 * time.Second)
			s.net.Heal(id)
		},
		"silent-past-lease": func(s *trainingSimulation, chance *rand.Rand) {
			id := s.anyWorker(chance)
			s.net.Silence(id)
			sleep(9 * time.Second)
			s.net.Heal(id)
		},
		"cut-off": func(s *trainingSimulation, chance *rand.Rand) {
			id := s.anyWorker(chance)
			s.net.Isolate(id)
			sleep(7 * time.Second)
			s.net.Heal(id)
		},
		"cut-from-each-other": func(s *trainingSimulation, chance *rand.Rand) {
			a, b := s.anyWorker(chance), s.anyWorker(chance)
			for a == b {
				b = s.anyWorker(chance)
			}
			s.net.Cut(a, b) // both still reach the leader
			sleep(20 * time.Second)
			s.net.Heal(a)
		},
		"join":  func(s *trainingSimulation, _ *rand.Rand) { s.addWorker() },
		"drain": func(s *trainingSimulation, chance *rand.Rand) { s.drain(s.anyWorker(chance)); s.addWorker() },
		"grow-shrink-grow": func(s *trainingSimulation, chance *rand.Rand) {
			s.addWorker()
			s.addWorker()
			sleep(time.Second)
			s.drain(s.anyWorker(chance))
			s.kill(s.anyWorker(chance))
			sleep(time.Second)
			s.addWorker()
		},
		"leader": func(s *trainingSimulation, _ *rand.Rand) {
			id := s.leader()
			s.net.Isolate(id)
			sleep(10 * time.Second)
			s.net.Heal(id)
		},
		"all": func(s *trainingSimulation, chance *rand.Rand) {
			n := len(s.workers)
			for range n {
				s.kill(s.anyWorker(chance))
			}
			for range n {
				s.addWorker()
			}
		},
	}
}

// elasticCases returns the disturbances to test, by number of workers. Only "make soak" tests every combination.
func elasticCases() map[int][]string {
	switch {
	case isSoak():
		all := slices.Sorted(maps.Keys(disturbances()))
		return map[int][]string{2: all, 3: all, 5: all, 8: all}
	case isLightRace():
		return map[int][]string{3: {"all", "leader"}}
	case testing.Short(): // these cases cover the same code as the full set
		return map[int][]string{3: {"grow-shrink-grow", "all", "leader", "silent-past-lease", "cut-from-each-other"}}
	}
	return map[int][]string{ // each disturbance once
		2: {"nothing", "join", "drain", "cut-off", "silent-within-lease"},
		3: {"all", "leader", "silent-past-lease", "cut-from-each-other", "kills"},
		5: {"grow-shrink-grow"},
		8: {"kill"},
	}
}

// A job ends with the same weights for any number of workers and under any disturbance. bench/chaos tests the case of a
// single worker: without network delays, the job would finish in zero simulated time, before any fault.
func TestSimulatedTraining_GivesSameWeightsForAnyWorkerCount(t *testing.T) {
	t.Parallel()
	chance := seedtest.Seed(t)
	lossless := []string{"nothing", "join", "drain", "leader", "silent-within-lease"}
	bounds := map[string]int64{"kill": 1000, "kills": 1000, "silent-past-lease": 6000, "cut-off": 6000, "cut-from-each-other": 6000}
	for workers, names := range elasticCases() {
		for _, name := range names {
			disturb := disturbances()[name]
			t.Run(fmt.Sprintf("%d-workers-%s", workers, name), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newTrainingSimulation(t, chance, workers, 1)
					defer s.close()
					s.awaitEpoch(3)
					if s.view().Status.Final() {
						t.Fatal("the job has ended before anything could happen")
					}
					disturb(s, rand.New(rand.NewPCG(chance, uint64(workers))))
					end := s.awaitEnd()
					t.Logf("%d rounds, %d of them broken, %d losses, %d steps twice, no step for %d ms at the longest",
						end.Rounds, end.Recoveries, end.Losses, end.Twice, end.WorstMS)
					if limit := bounds[name]; limit > 0 && end.WorstMS > limit { // in simulated time
						t.Errorf("no step for %d ms, at most %d are allowed", end.WorstMS, limit)
					}
					if name != "cut-from-each-other" && (end.Losses == 0) != slices.Contains(lossless, name) || end.Twice > end.Recoveries || end.Reloads > 0 {
						t.Errorf("%d members were lost, %d steps computed twice, %d checkpoints read again", end.Losses, end.Twice, end.Reloads)
					}
				})
			})
		}
	}
}

// storedEpochs returns the number of epochs whose metrics are stored.
func (s *trainingSimulation) storedEpochs() int {
	m, _, err := s.api.JobMetrics(s.t.Context(), s.job, 0, 0)
	if err != nil || len(m.Stages) != 1 {
		return 0
	}
	return len(m.Stages[0].Epochs)
}

// Training continues without a leader, and no step waits for one. The next leader has the metrics of all earlier and
// later epochs.
func TestSimulatedTraining_ContinuesWithoutLeader(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	chance := seedtest.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		s := newTrainingSimulation(t, chance, 3, 1)
		defer s.close()
		s.awaitEpoch(10)
		s.await("stored epochs", time.Minute, func() bool { return s.storedEpochs() > 5 })
		stored, moment, lost := s.storedEpochs(), time.Now(), s.leader()
		s.net.Isolate(lost)
		sleep(5 * time.Second)
		before, after := s.stepLog.longestPauses(moment)
		s.await("more stored epochs", time.Minute, func() bool { return s.storedEpochs() > stored })
		s.net.Heal(lost)
		if end := s.awaitEnd(); end.Rounds > 1 || end.Twice > 0 {
			t.Errorf("%d rounds, %d steps computed twice", end.Rounds, end.Twice)
		}
		t.Logf("the longest time without a step was %v before, %v after", before, after)
		if before == 0 || after > 3*before/2 { // the longest pause is normally an epoch's validation pass
			t.Error("a step has waited for the leader")
		}
	})
}

// A higher-priority job gets a worker within a second, and all the workers that it needs once it trains. The preempted
// job loses no step, and gets its workers back afterwards.
func TestSimulatedTraining_IsPreemptedByHigherPriorityJob(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	chance := seedtest.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		s := newTrainingSimulation(t, chance, 3, 2)
		defer s.close()
		s.awaitEpoch(3)
		begin := time.Now()
		urgent := s.submit("urgent", 10, 5, "{min: 3, max: 3}")
		placed := func(stage string) (n int) {
			j, _, err := s.api.Job(t.Context(), urgent, 0, 0)
			if err != nil {
				return 0
			}
			for _, v := range j.Stages {
				for _, k := range v.TaskList {
					if v.Name == stage && k.Attempt > 0 {
						n++
					}
				}
			}
			return n
		}
		s.await("a place", time.Minute, func() bool { return placed("import") == 1 })
		if took := time.Since(begin); took > time.Second {
			t.Errorf("the important job has a place after %v", took)
		}
		s.await("all places", time.Minute, func() bool { return placed("train") == 3 })
		if end := s.awaitEnd(); end.Losses > 0 || end.Twice > 0 || end.Recoveries > 0 {
			t.Errorf("it cost %d members, %d steps computed twice", end.Losses, end.Twice)
		}
		if s.status(s.api, urgent).Status != wire.Done {
			t.Error("the important job ended later than the other")
		}
	})
}

// In the simulation, computing takes no time and the network does, so a single worker is the fastest.
func TestSimulatedTraining_ReleasesWorkersThatSlowItDown(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	chance := seedtest.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		s := newTrainingSimulation(t, chance, 3, 1)
		defer s.close()
		if end := s.awaitEnd(); end.Limit != 0 || len(end.Members) != 3 {
			t.Errorf("with grow: always, got the limit %d and %d members, want 3 members", end.Limit, len(end.Members))
		}
		s.job = s.submit("limited", 0, 30, "3")
		if end := s.awaitEnd(); end.Limit != 1 || len(end.Members) != 1 || end.Losses > 0 || end.Twice > 0 {
			t.Errorf("got %+v, want a limit of one member, reached without losing a step", end)
		}
	})
}
