package systemtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cohort/bench/history"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
	"cohort/dkt/simulate"
)

// chaosTime is how long a chaos simulation injects faults.
const chaosTime = 30 * time.Second

// chaosJob is a training job that takes several seconds of simulated time with two workers.
const chaosJob = `name: school
kind: train
data: {events: "sha256:%s", window: 20}
split: {test: 0.2, valid: 0.2, seed: 1}
model: {embed: 4, hidden: 4, dropout: 0.1}
train: {workers: {min: 1, max: 2}, batch: 4, epochs: 8, patience: 0, lr: 0.01}
`

// chaosHash is the expected hash of chaosJob's final weights, regardless of any faults.
const chaosHash = "9631220f2eae87a7bfaccd3b6bc46df3d06ab4c2b65fd691d9525154359e4af3"

// chaosSimulation is a simulated cluster whose coordinators have clocks that jump and disks that stall.
type chaosSimulation struct {
	*simCluster
	seed     uint64
	machines machines
	history  *history.History
	faults   []string // descriptions of the injected faults, for the test log

	mu        sync.Mutex        // guards the fields below
	submitted map[string]string // IDs of the acknowledged jobs, by name
}

func newChaosSimulation(t *testing.T, seed uint64) *chaosSimulation {
	t.Helper()
	s := &chaosSimulation{
		seed: seed, machines: newMachines(seed), history: history.New(), submitted: map[string]string{},
	}
	s.simCluster = startSimCluster(&simCluster{t: t, ids: coordinatorIDs, configure: s.machines.install}, seed)
	s.net.Delay(5*time.Millisecond, 30*time.Millisecond) // so that training takes several seconds
	return s
}

// prepare registers two versions of the model "rasch", starts two workers and submits a training job. It returns the
// job's ID.
func (s *chaosSimulation) prepare() (job string) {
	s.t.Helper()
	leader, api := s.coordinators[s.leader()], s.client("laptop")
	registrar := &fakeWorker{t: s.t, api: api, id: "registrar"}
	registrar.register("s1")
	registerVersion(s.t, leader, registrar, "first")
	registerVersion(s.t, leader, registrar, "second")
	err := api.Drain(s.t.Context(), registrar.id)
	if err != nil {
		s.t.Fatal(err)
	}
	s.startWorker("w1")
	s.startWorker("w2")
	var events bytes.Buffer
	if _, err := simulate.WriteCSV(&events, simulate.Config{Students: 30, Skills: 4, Answers: 10, Seed: 5}); err != nil {
		s.t.Fatal(err)
	}
	hash, _, err := s.blobs.Put(s.t.Context(), &events)
	if err != nil {
		s.t.Fatal(err)
	}
	r, err := api.Submit(s.t.Context(), fmt.Sprintf(chaosJob, hash))
	if err != nil {
		s.t.Fatal(err)
	}
	return r.ID
}

// check compares the cluster's final state with what the cluster acknowledged.
func (s *chaosSimulation) check(training string) {
	s.t.Helper()
	api := s.client("auditor")
	for name, id := range s.submitted {
		s.await("job "+name, 2*time.Minute, func() bool { return s.status(api, id).Status == wire.Done })
	}
	s.await("the training", 5*time.Minute, func() bool { return s.status(api, training).Status.Final() })
	var hash string
	if j := s.status(api, training); json.Unmarshal(j.Result["weights_sha256"], &hash) != nil || hash != chaosHash {
		s.t.Errorf("the training is %s (%s), its weights are %q, want %s", j.Status, j.Reason, hash, chaosHash)
	}
	s.awaitEqualStates()
	s.checkNoDuplicates()
	for _, fault := range s.history.Check(s.attempts(), time.Minute) {
		s.t.Error(fault)
	}
}

// attempts returns the IDs of each student's attempts, in log order.
func (s *chaosSimulation) attempts() map[string][]string {
	s.t.Helper()
	segments, err := s.client("auditor").SealAttempts(s.t.Context(), 0)
	if err != nil {
		s.t.Fatal(err)
	}
	found := map[string][]string{}
	for _, g := range segments {
		err := attempts.ReadSegment(s.t.Context(), s.blobs, g, func(a wire.Attempt) error {
			found[a.Student] = append(found[a.Student], a.ID)
			return nil
		})
		if err != nil {
			s.t.Fatal(err)
		}
	}
	return found
}

// simulateChaos runs one simulation.
func simulateChaos(t *testing.T, seed uint64) {
	s := newChaosSimulation(t, seed)
	defer s.close()
	training := s.prepare()
	stop := s.startClients()
	defer stop()
	s.injectFaults(rand.New(rand.NewPCG(seed, 4)))
	s.machines.healDisks() // the clocks are not reset, because correctness must not depend on them
	s.await("the clients have done enough", 2*time.Minute, s.hasDoneEnough)
	stop()
	s.check(training)
	known, unknown := s.history.Len()
	t.Logf("%d jobs, %d operations and %d of unknown outcome; %s", len(s.submitted), known, unknown, strings.Join(s.faults, "; "))
}

// hasDoneEnough reports whether the history is long enough to check. Some seeds leave the cluster without a leader until
// the faults end.
func (s *chaosSimulation) hasDoneEnough() bool {
	known, _ := s.history.Len()
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.submitted) > 0 && known >= 20
}

// The test injects faults into the coordinators' clocks, disks, network links and processes. No acknowledged write may
// be lost or applied twice, the clients' history must be linearizable, and a training job must end with the same
// weights. COHORT_SEEDS sets the number of seeds to run, starting at COHORT_SEED.
func TestSimulatedChaos_CoordinatorFaultsLoseNoAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	forEachSeed(t, 4, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) { simulateChaos(t, seed) })
	})
}

// forEachSeed runs a test in parallel for n consecutive seeds, or for one seed with -short. COHORT_SEEDS overrides the
// number.
func forEachSeed(t *testing.T, n uint64, test func(t *testing.T, seed uint64)) {
	t.Helper()
	first := seedtest.Seed(t)
	if testing.Short() {
		n = 1
	}
	if text := os.Getenv("COHORT_SEEDS"); text != "" {
		var err error
		if n, err = strconv.ParseUint(text, 10, 32); err != nil {
			t.Fatal(err)
		}
	}
	for k := range n {
		t.Run(fmt.Sprintf("COHORT_SEED=%d", first+k), func(t *testing.T) {
			t.Parallel()
			test(t, first+k)
		})
	}
}
