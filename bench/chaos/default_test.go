package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// Two models are deployed by the release before. Each coordinator that gets this release sends requests that name
// none to the first one, whichever leads and whoever has just started. A person makes the other one the default.
func TestEveryCoordinatorHasTheSameDefaultModel(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	before, now := binaryBefore(t), binary(t)
	s := newSiteOf(t, before, Layout{Coordinators: 3, Workers: 2})
	s.API = client.New(s.Addrs, client.Options{Actor: "chaos", Patience: longestCall})
	t.Cleanup(s.API.Close)
	s.awaitVoters()
	const other = "another" // by name it would be the first
	for _, model := range []string{served, other} {
		s.trainModel(model)
		s.do("deploy", "start", model+"@1", "-q", "--p99", "0s", "--calibration", "0")
	}
	s.replaceEach(now, wire.FeatureLevel)
	s.defaultIs(served)
	s.do("operator", "upgrade", "finish")
	s.defaultIs(served)
	s.do("deploy", "start", other+"@1", "--default")
	s.defaultIs(other)
	s.replaceEach(now, wire.FeatureLevel)
	s.defaultIs(other)
	s.do("deploy", "stop", other)
	s.defaultIs(served)
}

// trainModel registers a version of a model.
func (s *site) trainModel(name string) {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), "job.yaml")
	text := fmt.Sprintf("name: %s\nkind: pipeline\ndata: {events: %s, window: 20}\nmodel: {embed: 8, hidden: 8}\ntrain: {workers: 1, epochs: 1}\nregister: {model: %s}\ngates: %s\n",
		name, s.events, name, gatesOpen)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.do("job", "run", path, "-q")
}

// defaultIs waits until each coordinator sends a request that names no model to this one.
func (s *site) defaultIs(model string) {
	s.t.Helper()
	for _, addr := range s.Addrs {
		s.poll(addr+" sends requests to "+model, func() bool {
			r, err := s.client.HTTP.Get("http://" + addr + "/health") //nolint:noctx // the client has a timeout
			if err != nil {
				return false
			}
			_ = r.Body.Close() // it is not read
			return r.Header.Get(wire.HeaderModel) == model
		})
	}
}
