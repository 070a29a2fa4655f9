package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"cohort/bench"
	"cohort/coordinator/wire"
)

// answers records, for each model version, the send time of the last request that it served.
type answers struct {
	mu   sync.Mutex // guards last
	last map[int]time.Time
}

func (a *answers) note(version int, sent time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if sent.After(a.last[version]) {
		a.last[version] = sent
	}
}

func (a *answers) of(version int) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[version]
}

// invocation returns the body of the kth prediction request, which has one random sequence.
func invocation(k int) string {
	r := rand.New(rand.NewPCG(11, uint64(k)))
	var b strings.Builder
	b.WriteString(`{"inputs": [[`)
	for n := range 20 {
		if n > 0 {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, "%d", r.IntN(2*skills))
	}
	b.WriteString(`]]}`)
	return b.String()
}

// ask returns a traffic function that requests predictions for one sequence from the gateway. The function checks that
// the response covers all skills.
func (s *site) ask(seen *answers) func(ctx context.Context, k int) error {
	return func(ctx context.Context, k int) error {
		var reply struct {
			Predictions [][]float64 `json:"predictions"`
		}
		sent := time.Now()
		by, err := s.client.Post(ctx, "/invocations", invocation(k), &reply)
		if err != nil {
			return err
		}
		version, err := strconv.Atoi(by)
		if err != nil || len(reply.Predictions) != 1 || len(reply.Predictions[0]) != skills {
			return fmt.Errorf("version %q answers %v", by, reply)
		}
		seen.note(version, sent)
		return nil
	}
}

// live returns a predicate that reports whether a version is live and gets all traffic.
func live(version int) func(wire.DeploymentView) bool {
	return func(d wire.DeploymentView) bool {
		return d.Status == wire.Live && len(d.Routes) == 1 && d.Routes[0].Version == version
	}
}

func backOn(version int) func(wire.DeploymentView) bool {
	return func(d wire.DeploymentView) bool {
		return d.Status == wire.RolledBack && len(d.Routes) == 1 && d.Routes[0].Version == version
	}
}

// No request may fail while a replica is killed, a new version is deployed and rolled back manually, and another
// version exceeds its latency threshold.
func TestServing_FailsNoRequestDuringReplicaLossAndRollback(t *testing.T) {
	joinGroup(t, "live")
	s := newSite(t)
	s.train(1, gatesOpen, "correct")
	s.do("deploy", "start", served+"@1", "-q")
	s.train(2, gatesOpen, "correct")
	s.train(3, gatesOpen, "correct", "--set", "model.hidden=512", "--set", "train.epochs=3") // much slower to serve
	s.train(4, gatesWorse, "correct")
	seen := &answers{last: map[int]time.Time{}}
	traffic := s.startTraffic(rate(t), s.ask(seen))
	defer traffic.Stop()
	second := int(rate(t))
	s.more(traffic, second)
	s.unfailing(traffic, "two replicas")
	s.killReplica(traffic, second)
	s.restartReplica(traffic, second)
	s.promoteAndBack(traffic, seen, second)
	s.breakBound(traffic, seen)
	worse := s.refused(3, "deploy", "start", served+"@4", "-q")
	if !strings.Contains(worse, "does not pass its gates") {
		t.Errorf("the worse one: %s", worse)
	}
	_, err := s.client.Post(s.ctx, "/v1/deployments/"+served+"/start", `{"version": 4, "auto": true}`, nil)
	if err == nil || !strings.Contains(err.Error(), `"gate"`) {
		t.Errorf("the worse one by the API: %v", err)
	}
	traffic.Stop()
	s.unfailing(traffic, "all")
}

// killReplica kills the worker of one of two replicas, and waits for a replacement replica.
func (s *site) killReplica(traffic *bench.Traffic, second int) {
	s.t.Helper()
	d := s.await(live(1))
	on, err := s.Workers(s.ctx, d, 1)
	if err != nil || len(on) != 2 || on[0] == on[1] {
		s.t.Fatalf("replicas are on %v: %v", on, err)
	}
	start := time.Now()
	if err := s.Signal(on[0], syscall.SIGKILL); err != nil {
		s.t.Fatal(err)
	}
	s.await(func(d wire.DeploymentView) bool {
		placed, err := s.Workers(s.ctx, d, 1)
		return err == nil && d.Versions[0].Ready == 2 && len(placed) == 2 && !slices.Contains(placed, on[0])
	})
	s.t.Logf("another replica took the place of the killed one after %.1f s", time.Since(start).Seconds())
	s.more(traffic, second)
	s.unfailing(traffic, "kill -9 of a replica's worker")
	if err := s.Start(on[0]); err != nil {
		s.t.Fatal(err)
	}
}

// restartReplica restarts a replica's worker gracefully, while another worker is available to take over the replica.
func (s *site) restartReplica(traffic *bench.Traffic, second int) {
	s.t.Helper()
	d := s.await(live(1))
	on, err := s.Workers(s.ctx, d, 1)
	if err != nil || len(on) != 2 {
		s.t.Fatalf("replicas are on %v: %v", on, err)
	}
	if err := s.Terminate(on[1]); err != nil {
		s.t.Fatal(err)
	}
	s.await(func(d wire.DeploymentView) bool {
		placed, err := s.Workers(s.ctx, d, 1)
		return err == nil && d.Versions[0].Ready == 2 && len(placed) == 2 && !slices.Contains(placed, on[1])
	})
	s.more(traffic, second)
	s.unfailing(traffic, "a worker ended in order")
	if err := s.Start(on[1]); err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) promoteAndBack(traffic *bench.Traffic, seen *answers, second int) {
	s.t.Helper()
	s.do("deploy", "start", served+"@2", "-q")
	s.await(live(2))
	s.more(traffic, second)
	s.unfailing(traffic, "blue-green to version 2")
	if seen.of(2).IsZero() {
		s.t.Error("version 2 has answered nothing")
	}
	start := time.Now()
	if _, err := s.client.Post(s.ctx, "/v1/deployments/"+served+"/rollback", `{"reason": "a drill"}`, nil); err != nil {
		s.t.Fatal(err)
	}
	told := time.Since(start)
	s.await(backOn(1))
	s.poll("a run of requests that version 2 does not answer", func() bool {
		before := seen.of(2)
		s.more(traffic, second)
		return seen.of(2).Equal(before)
	})
	last := seen.of(2).Sub(start)
	s.t.Logf("rollback acknowledged after %.1f ms; the last request that version 2 answered was sent %.1f ms after the command was",
		told.Seconds()*1e3, last.Seconds()*1e3)
	if measuresServing() && max(last, told) > time.Second {
		s.t.Errorf("the rollback took %v, and %v to take effect", told, last)
	}
	s.unfailing(traffic, "rollback")
}

// boundFor is how long a model version's metrics may exceed a threshold before the version is rolled back.
const boundFor = 2 * time.Second

// measuresServing reports whether the test runs as a benchmark on an idle machine. Only then does it fail if an
// operation is too slow.
func measuresServing() bool { return os.Getenv("COHORT_LIVE_RATE") != "" }

// cameAndWent waits until version 3 is rolled back, and returns how long that version received all traffic. The
// duration is 0 if the rollback happened before a poll saw the version live.
func (s *site) cameAndWent() (took time.Duration, back wire.DeploymentView) {
	s.t.Helper()
	came := s.await(func(d wire.DeploymentView) bool { return live(3)(d) || backOn(1)(d) })
	if back = s.await(backOn(1)); live(3)(came) {
		took = time.Duration(back.Moved-came.Moved) * time.Millisecond
	}
	return took, back
}

// comparisonTime is how long the gateways need to find the previous version faster: three repetitions, a second apart.
const comparisonTime = 3 * time.Second

// breakBound deploys a slow version with an unattainable latency threshold, and checks its automatic rollback.
func (s *site) breakBound(traffic *bench.Traffic, seen *answers) {
	s.t.Helper()
	s.do("deploy", "start", served+"@3", "-d", "--p99", "1us", "--for", boundFor.String())
	took, back := s.cameAndWent()
	s.t.Logf("rolled back by itself %v after it had come, bound %v: %s", took, boundFor, back.Reason)
	isLate := measuresServing() && took > comparisonTime+boundFor+2*time.Second
	if took != 0 && (took < boundFor || isLate) {
		s.t.Errorf("a bound that may be broken for %v was held after %v", boundFor, took)
	}
	comparesVersions := strings.Contains(back.Reason, "ms for version 1") || strings.Contains(back.Reason, "per answer of version 1")
	namesBoth := strings.Contains(back.Reason, "p99") && comparesVersions
	if !namesBoth || seen.of(3).IsZero() {
		s.t.Errorf("rolled back because: %s", back.Reason)
	}
	s.unfailing(traffic, "rollback by itself")
}
