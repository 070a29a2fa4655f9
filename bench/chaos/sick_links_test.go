package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"cohort/bench/proxy"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/seedtest"
	"cohort/dataplane/support/sleep"
)

// forEachSeed runs a subtest for each of the COHORT_SCHEDULES seeds that start at COHORT_SEED.
func forEachSeed(t *testing.T, run func(t *testing.T, random *rand.Rand)) {
	t.Helper()
	first := seedtest.Seed(t)
	for k := range number(t, "COHORT_SCHEDULES", 1) {
		t.Run(fmt.Sprintf("COHORT_SEED=%d", first+k), func(t *testing.T) { run(t, rand.New(rand.NewPCG(first+k, 0))) })
	}
}

// everSuspended returns the workers that have been suspended at least once.
func (s *site) everSuspended() (ids []string) {
	s.t.Helper()
	nodes, err := s.API.Nodes(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, n := range nodes {
		if n.Health.Suspensions > 0 {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// The links of one of three workers stay cut or slow until the job ends. The seed selects the worker, whether the fault
// begins before or during training, and whether the third worker is a member or a spare.
func TestCutOrSlowLinks_DoNotStopAJob(t *testing.T) {
	t.Parallel()
	joinGroup(t, "chaos")
	for name, fault := range map[string]proxy.Condition{"cut": {Cut: proxy.Silent}, "slow": {Rate: 100_000}} {
		t.Run(name, func(t *testing.T) {
			forEachSeed(t, func(t *testing.T, random *rand.Rand) { trainWithSickLinks(t, random, fault) })
		})
	}
}

func trainWithSickLinks(t *testing.T, random *rand.Rand, fault proxy.Condition) {
	t.Helper()
	const workers = 3
	members := 2 + random.IntN(2)
	sick := WorkerID(random.IntN(members)) // tasks are usually placed on the first workers
	atStart := random.IntN(2) == 0
	t.Logf("%d members; %s is sick; from the start: %t", members, sick, atStart)

	network := proxy.New()
	t.Cleanup(func() { _ = network.Close() }) // the test is over
	s := newSiteOf(t, binary(t), Layout{Coordinators: 1, Workers: workers, Net: network})
	inject := func() {
		for k := range workers {
			network.Set(sick, WorkerID(k), fault)
		}
	}
	if atStart {
		inject()
	}
	id := s.submitGolden(fmt.Sprintf("min: 2, max: %d", members))
	if !atStart {
		s.awaitJob(id, func(j Job) bool { return j.Epoch > 0 && len(j.Training.Members) == members })
		inject()
	}
	begin := time.Now()
	wasMember := false
	job := s.awaitJob(id, func(j Job) bool {
		for _, m := range j.Training.Members {
			wasMember = wasMember || m.Node == sick
		}
		return false
	})
	suspended := s.everSuspended()
	t.Logf("the job ended after %v; suspended: %v", time.Since(begin).Round(time.Second), suspended)
	if want := Models()[0].Golden; job.Hash != want {
		t.Errorf("got hash %q, want %q; the job ended %s: %s", job.Hash, want, job.Status, job.Reason)
	}
	if slices.ContainsFunc(suspended, func(id string) bool { return id != sick }) {
		t.Errorf("got suspended workers %v, want at most %s", suspended, sick)
	}
	// With three members, the job may end before the checks do. A worker that is cut off may be recalled before it is suspended.
	mustBeSuspended := wasMember && members < workers && fault.Rate > 0
	if mustBeSuspended && len(suspended) == 0 {
		t.Errorf("%s was not suspended", sick)
	}
}

// submitGolden submits the golden job of the first model with the given limits of train.workers, and returns its ID.
func (s *site) submitGolden(limits string) string {
	s.t.Helper()
	events := filepath.Join(s.t.TempDir(), "events.csv")
	if err := writeEvents(events); err != nil {
		s.t.Fatal(err)
	}
	text := strings.Replace(jobText, "min: 1, max: 32", limits, 1)
	reply, err := s.API.Submit(s.ctx, fmt.Sprintf(text, s.upload(events), Models()[0].spec))
	if err != nil {
		s.t.Fatal(err)
	}
	return reply.ID
}

func (s *site) awaitJob(id string, done func(Job) bool) Job {
	s.t.Helper()
	job, err := s.Await(s.ctx, id, done)
	if err != nil {
		s.t.Fatal(err)
	}
	return job
}

// starve lets a node run for only 5 % of the time, until the test ends.
func (s *site) starve(id string) {
	ctx, cancel := context.WithCancel(s.ctx)
	var starving sync.WaitGroup
	starving.Go(func() {
		for ctx.Err() == nil {
			_ = s.Signal(id, syscall.SIGSTOP) // fails only if the node has exited
			sleep.For(ctx, 570*time.Millisecond)
			_ = s.Signal(id, syscall.SIGCONT)
			sleep.For(ctx, 30*time.Millisecond)
		}
	})
	s.t.Cleanup(func() {
		cancel()
		starving.Wait()
	})
}

// One of two replicas gets 5 % of a core. It must move to the free worker, and no request may fail.
func TestSlowReplica_MovesToAFreeWorker(t *testing.T) {
	t.Parallel()
	joinGroup(t, "chaos")
	forEachSeed(t, func(t *testing.T, random *rand.Rand) {
		t.Helper()
		s := newSite(t)
		s.train(1, gatesOpen, "correct")
		s.do("deploy", "start", served+"@1", "-q")
		d := s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
		sick := d.Versions[0].Replicas[random.IntN(2)].Node
		traffic := s.startTraffic(rate(t), func(ctx context.Context, k int) error {
			var reply wire.AttemptsReply
			body := fmt.Sprintf(`{"id": "a%d", "skill": "1", "correct": true}`, k)
			_, err := s.client.Post(ctx, fmt.Sprintf("/v1/students/s%d/attempts", k%100), body, &reply)
			return err
		})
		defer traffic.Stop()
		s.starve(sick)
		s.await(func(d wire.DeploymentView) bool {
			v := d.Versions[0]
			return v.Ready == 2 && !slices.ContainsFunc(v.Replicas, func(r wire.DeployedReplica) bool { return r.Node == sick })
		})
		traffic.Stop()
		s.unfailing(traffic, "with a slow replica on "+sick)
		if suspended := s.everSuspended(); slices.ContainsFunc(suspended, func(id string) bool { return id != sick }) {
			t.Errorf("got suspended workers %v, want at most %s", suspended, sick)
		}
	})
}
