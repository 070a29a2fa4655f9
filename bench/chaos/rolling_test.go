package chaos

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// One node after the other gets the new release, then the one before again, then the new one for good. All the
// while a training goes on and users are answered: nothing that was acknowledged is lost, and the
// weights are those of a training that nobody disturbs.
func TestARollingUpgradeUnderLoadLosesNothing(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	before, now := binaryBefore(t), binary(t)
	s := newSiteOf(t, before, Layout{Coordinators: 3, Workers: 2})
	s.awaitVoters()
	s.train(1, gatesOpen, "correct")
	s.do("deploy", "start", served+"@1", "-q", "--p99", "0s", "--calibration", "0")
	s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
	s.API = client.New(s.Addrs, client.Options{Actor: "chaos", Patience: longestCall})
	t.Cleanup(s.API.Close)
	r, u := s.repeatGolden(), s.startUsers(20)

	s.replaceEach(now, wire.FeatureLevel)
	s.atLevel(wire.FeatureLevel-1, true)
	s.replaceEach(before, wire.FeatureLevel-1)
	s.replaceEach(now, wire.FeatureLevel)
	s.do("operator", "upgrade", "finish")
	s.atLevel(wire.FeatureLevel, false)

	if err := r.stop(); err != nil {
		t.Error(err)
	}
	u.stop()
}

// replaceEach ends one node after the other and starts it with a binary that knows a feature level. The next
// one's turn is when the one before takes part again.
func (s *site) replaceEach(path string, level int) {
	s.t.Helper()
	start := time.Now()
	s.Binary = path
	for _, id := range s.IDs() {
		session := s.session(id)
		if err := s.Terminate(id); err != nil {
			s.t.Fatal(err)
		}
		if err := s.Start(id); err != nil {
			s.t.Fatal(err)
		}
		s.poll(id+" takes part again", func() bool {
			if !s.Runs(id) {
				s.t.Fatalf("%s has ended by itself", id)
			}
			if at := slices.Index([]string{"c1", "c2", "c3"}, id); at >= 0 {
				return s.votes(id, level) && s.answers(s.Addrs[at])
			}
			now := s.session(id)
			return now != "" && now != session
		})
		s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
	}
	s.t.Logf("all nodes know feature level %d after %v", level, time.Since(start).Round(time.Millisecond))
}

// votes reports whether a coordinator is a voter whose binary knows a feature level.
func (s *site) votes(id string, level int) bool {
	all, err := s.API.Coordinators(s.ctx)
	return err == nil && slices.ContainsFunc(all, func(c wire.Coordinator) bool {
		return c.ID == id && c.Voter && c.Alive && c.Level == level
	})
}

// answers reports whether a coordinator says that a model answers.
func (s *site) answers(addr string) bool {
	r, err := s.client.HTTP.Get("http://" + addr + "/health") //nolint:noctx // the client has a timeout
	if err != nil {
		return false
	}
	_ = r.Body.Close() // it is not read
	return r.StatusCode == http.StatusOK
}

// session is that of a worker which takes tasks; empty: it takes none, or is none.
func (s *site) session(id string) string {
	n, err := s.API.Node(s.ctx, id)
	if err != nil || n.Status != wire.NodeReady {
		return ""
	}
	return n.Session
}
