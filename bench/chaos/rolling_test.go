package chaos

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// The nodes are upgraded one at a time, then downgraded, then upgraded permanently. Training runs and user requests
// continue throughout. No acknowledged write may be lost, and the weights must equal those of a fault-free run.
func TestRollingUpgrade_LosesNoWriteUnderLoad(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	tiertest.SkipRepetition(t, "the rolling upgrades of TestMaintenance and TestUpgrade_EnablesTLS, under another load")
	before, current := binaryBefore(t), binary(t)
	s := newSiteOf(t, before, Layout{Coordinators: 3, Workers: 2})
	s.awaitVoters()
	s.train(1, gatesOpen, "correct")
	s.do("deploy", "start", served+"@1", "-q", "--p99", "0s", "--calibration", "0")
	s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
	s.API = client.New(s.Addrs, client.Options{Actor: "chaos", Patience: longestCall})
	t.Cleanup(s.API.Close)
	r, u := s.repeatGolden(), s.startUsers(20)

	s.replaceEach(current, wire.FeatureLevel)
	s.atLevel(wire.FeatureLevel-1, true)
	s.replaceEach(before, wire.FeatureLevel-1)
	s.replaceEach(current, wire.FeatureLevel)
	s.do("operator", "upgrade", "finish")
	s.atLevel(wire.FeatureLevel, false)

	if err := r.stop(); err != nil {
		t.Error(err)
	}
	u.stop()
}

// replaceEach does a rolling restart with the binary at path, which supports the given feature level. It waits for each
// node to rejoin before it stops the next.
func (s *site) replaceEach(path string, level int) {
	s.t.Helper()
	start := time.Now()
	s.Binary = path
	for _, id := range s.IDs() {
		s.restartNode(id, level)
	}
	s.t.Logf("all nodes know feature level %d after %v", level, time.Since(start).Round(time.Millisecond))
}

// restartNode restarts a node with s.Binary, which supports the given feature level. It waits until the node has rejoined
// and the model has all its replicas.
func (s *site) restartNode(id string, level int) {
	s.t.Helper()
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
		current := s.session(id)
		return current != "" && current != session
	})
	s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
}

// votes reports whether a coordinator is a live voter whose binary has the given feature level.
func (s *site) votes(id string, level int) bool {
	all, err := s.API.Coordinators(s.ctx)
	return err == nil && slices.ContainsFunc(all, func(c wire.Coordinator) bool {
		return c.ID == id && c.Voter && c.Alive && c.Level == level
	})
}

// answers reports whether a coordinator's /health endpoint shows that a model is serving.
func (s *site) answers(addr string) bool {
	r, err := s.client.HTTP.Get("http://" + addr + "/health") //nolint:noctx // the client has a timeout
	if err != nil {
		return false
	}
	_ = r.Body.Close() // only the status is needed
	return r.StatusCode == http.StatusOK
}

// session returns the session ID of a ready worker, or "" if the node is not a ready worker.
func (s *site) session(id string) string {
	n, err := s.API.Node(s.ctx, id)
	if err != nil || n.Status != wire.NodeReady {
		return ""
	}
	return n.Session
}
