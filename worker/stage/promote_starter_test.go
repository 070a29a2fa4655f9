package stage

import (
	"errors"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestPromote_SucceedsIfTheStarterIsBetter(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		againstStarter, afterErasure bool
		minAUC                       float64
		wantFailure                  bool
	}{
		"starter in production":                    {againstStarter: true},
		"starter in production, failed gate":       {againstStarter: true, minAUC: 0.9},
		"trained model in production":              {},
		"trained model in production, failed gate": {minAUC: 0.9, wantFailure: true},
		"after an erasure":                         {afterErasure: true, wantFailure: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStageRunner(t)
			manifest := b.put("{}")
			b.env.Registry = &fakeRegistry{
				versions: []wire.ModelVersion{{Version: 2, Manifest: manifest}},
				out:      wire.Outcome{Code: wire.CodeGate, Error: "refused"},
			}
			found := wire.Evaluation{Of: wire.Measures{AUC: 0.6}, Starter: &wire.Measures{AUC: 0.7}, AgainstStarter: c.againstStarter}
			s := wire.PromoteSettings{Name: "m", Gates: jobfile.GatesSpec{Starter: true, AUC: c.minAUC}, AfterErasure: c.afterErasure}
			_, err := b.run(stagekind.Promote, s, map[string]string{"manifest": manifest, "evaluation": evaluation(t, b, found)})
			if _, failed := errors.AsType[*GateError](err); failed != c.wantFailure || (err != nil && !failed) {
				t.Errorf("got %v, want a failed gate: %t", err, c.wantFailure)
			}
		})
	}
}

func TestPromoteStarter_DoesNotChangeDeployment(t *testing.T) {
	t.Parallel()
	b := newStageRunner(t)
	manifest := b.put("{}")
	registry := &fakeRegistry{versions: []wire.ModelVersion{{Version: 1, Manifest: manifest, Stage: wire.Production, Starter: true}}}
	b.env.Registry = registry
	s := wire.PromoteSettings{Name: "m", Starter: true, Deploy: new(jobfile.DefaultDeploy())}
	if _, err := b.run(stagekind.Promote, s, map[string]string{"manifest": manifest}); err != nil || len(registry.started) > 0 {
		t.Errorf("got the deployments %+v, %v; want none", registry.started, err)
	}
}
