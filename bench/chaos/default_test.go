package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

// The previous release deploys two models. After the upgrade, every coordinator must route requests without a model
// name to the model that was deployed first, regardless of leadership and restarts. Then an operator makes the other
// model the default.
func TestDefaultModel_IsTheSameOnAllCoordinatorsAfterUpgrade(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	before, current := binaryBefore(t), binary(t)
	s := newSiteOf(t, before, Layout{Coordinators: 3, Workers: 2})
	s.API = client.New(s.Addrs, client.Options{Actor: "chaos", Patience: longestCall})
	t.Cleanup(s.API.Close)
	s.awaitVoters()
	const other = "another" // sorts before the first model's name, so alphabetical order would pick the wrong default
	for _, model := range []string{served, other} {
		s.trainModel(model)
		s.do("deploy", "start", model+"@1", "-q", "--p99", "0s", "--calibration", "0")
	}
	s.replaceEach(current, wire.FeatureLevel)
	s.defaultIs(served)
	s.do("operator", "upgrade", "finish")
	s.defaultIs(served)
	s.do("deploy", "start", other+"@1", "--default")
	s.defaultIs(other)
	s.replaceEach(current, wire.FeatureLevel)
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

// defaultIs waits until every coordinator routes requests without a model name to the given model.
func (s *site) defaultIs(model string) {
	s.t.Helper()
	for _, addr := range s.Addrs {
		s.poll(addr+" sends requests to "+model, func() bool {
			r, err := s.client.HTTP.Get("http://" + addr + "/health") //nolint:noctx // the client has a timeout
			if err != nil {
				return false
			}
			_ = r.Body.Close() // only the header is needed
			return r.Header.Get(wire.HeaderModel) == model
		})
	}
}
