package stage

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// Version 2 was retrained from version 1, while the deployment had one replica. Version 3 has no erased students.
func TestPromoteRetrained_FollowsTheCurrentDeployment(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		production, serving, next int
		code                      wire.Code
		want                      string
	}{
		"scaled":                    {production: 1, serving: 1, want: "deployed 3 replicas at index 7"},
		"second attempt":            {production: 1, serving: 1, next: 2, want: "deployed 3 replicas at index 7"},
		"stopped":                   {production: 1, want: "promoted"},
		"another version serves":    {production: 1, serving: 3, want: "promoted"},
		"newer production version":  {production: 3, serving: 1, want: "postponed"},
		"another version rolls out": {production: 1, serving: 1, next: 3, want: "postponed"},
		"failed gate":               {production: 1, code: wire.CodeGate, want: "promoted, but failed a gate"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newStageRunner(t)
			manifest := b.put("{}")
			d := wire.Deployment{Next: c.next, Spec: jobfile.DeploySpec{Replicas: 3}, Meta: wire.Meta{ModifyIndex: 7}}
			if c.serving != 0 {
				d.Routes = []wire.Route{{Version: c.serving, Percent: 100}}
			}
			registry := &rollout{states: []wire.DeploymentView{{Deployment: d}, deploying(100, 1)}}
			registry.versions = []wire.ModelVersion{{Version: 1, Remaining: &wire.RemainingData{}}, {Version: 2, Manifest: manifest}, {Version: 3}}
			registry.versions[c.production-1].Stage = wire.Production
			registry.out.Code = c.code
			b.env.Registry = registry

			s := wire.PromoteSettings{Name: "m", Replaces: 1, Deploy: &jobfile.DeploySpec{Replicas: 1}}
			r, err := b.run(stagekind.Promote, s, map[string]string{"manifest": manifest})
			if got := describePromotion(registry, r, err); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// describePromotion lists the requests that a promote stage has sent, and how the stage ended.
func describePromotion(registry *rollout, r wire.TaskResult, err error) (text string) {
	if len(registry.started) > 0 {
		text += fmt.Sprintf("deployed %d replicas at index %d", registry.started[0].Spec.Replicas, registry.started[0].CheckIndex)
	}
	if len(registry.promoted) > 0 {
		text += "promoted"
	}
	if _, ok := errors.AsType[*GateError](err); ok {
		return text + ", but failed a gate"
	}
	var result promoteResult
	if err := errors.Join(err, json.Unmarshal(r.Result, &result)); err != nil {
		return err.Error()
	}
	if result.Postponed {
		text += "postponed"
	}
	return text
}
