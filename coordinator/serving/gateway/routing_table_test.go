package gateway

import (
	"fmt"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// Once a rollback is acknowledged, no request reaches the version that was rolled back.
func TestRouting_ReflectsRollbackImmediately(t *testing.T) {
	o := newFakeCluster(t, "")
	one, two := []*fake{newFake(t)}, []*fake{newFake(t)}
	for k := range 40 {
		want := 1 + k%2
		o.mu.Lock()
		o.models = []Deployed{deployed([]wire.Route{{Version: want, Percent: 100}}, one, two)}
		o.mu.Unlock()
		// The fake deployments are not stored in the state, so an unrelated write simulates the rollback's state
		// change.
		write := must(state.Envelope(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel}, "test", fmt.Sprint(k)))
		must(o.propose(t.Context(), write))
		if v := readAs[wire.StudentView](t, o, "/v1/students/ann"); v.Model == nil || v.Model.Version != want {
			t.Fatalf("after write %d: %+v answers, want version %d", k, v.Model, want)
		}
	}
}
