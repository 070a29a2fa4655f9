package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"syscall"
	"testing"
	"time"

	"cohort/coordinator/wire"
)

// askAll is like ask, but sends the requests to all coordinators round-robin.
func (s *site) askAll(seen *answers) func(ctx context.Context, k int) error {
	var gateways []func(ctx context.Context, k int) error
	for _, addr := range s.Addrs {
		one := *s
		one.client = &Client{"http://" + addr, s.client.HTTP}
		gateways = append(gateways, one.ask(seen))
	}
	return func(ctx context.Context, k int) error { return gateways[k%len(gateways)](ctx, k) }
}

// replicasOn waits until both replicas of version 1 are ready on the given worker.
func (s *site) replicasOn(worker string) {
	s.t.Helper()
	s.await(func(d wire.DeploymentView) bool {
		on, err := s.Workers(s.ctx, d, 1)
		return err == nil && live(1)(d) && d.Versions[0].Ready == 2 && fmt.Sprint(on) == fmt.Sprintf("[%s %s]", worker, worker)
	})
}

// awaitNode polls a worker's status until done returns true.
func (s *site) awaitNode(id string, done func(wire.NodeView) bool) {
	s.t.Helper()
	s.poll(id, func() bool {
		var n wire.NodeView
		out, err := s.Command(s.ctx, "node", "status", id, "-o", "json")
		return err == nil && json.Unmarshal([]byte(out), &n) == nil && done(n)
	})
}

// The worker that runs all replicas is killed as soon as a second, empty worker is ready. Later, the second worker is
// drained. No request may fail.
func TestServing_SurvivesLossOfWorkerWithAllReplicas(t *testing.T) {
	joinGroup(t, "live")
	s := newSiteOf(t, binary(t), Layout{Coordinators: 3, Workers: 2})
	s.train(1, gatesOpen, "correct")
	if err := s.Terminate("w2"); err != nil {
		t.Fatal(err)
	}
	s.do("deploy", "start", served+"@1", "-q")
	s.replicasOn("w1")
	traffic := s.startTraffic(rate(t), s.askAll(&answers{last: map[int]time.Time{}}))
	defer traffic.Stop()
	second := int(rate(t))
	s.more(traffic, second)
	s.unfailing(traffic, "both replicas on one worker")

	if err := s.Start("w2"); err != nil {
		t.Fatal(err)
	}
	s.awaitNode("w2", func(n wire.NodeView) bool { return n.Status == wire.NodeReady })
	start := time.Now()
	if err := s.Signal("w1", syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	s.more(traffic, 2*second)
	s.unfailing(traffic, "kill -9 of the worker of all replicas")
	s.replicasOn("w2")
	t.Logf("both replicas are on the other worker after %.1f s", time.Since(start).Seconds())

	if err := s.Start("w1"); err != nil {
		t.Fatal(err)
	}
	start = time.Now()
	s.do("node", "drain", "w2")
	s.replicasOn("w1")
	s.awaitNode("w2", func(n wire.NodeView) bool { return len(n.Tasks) == 0 })
	t.Logf("a drained worker is empty after %.1f s", time.Since(start).Seconds())
	s.more(traffic, second)
	traffic.Stop()
	s.unfailing(traffic, "all")
}
