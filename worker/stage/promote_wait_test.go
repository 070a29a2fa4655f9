package stage

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/worker/task"
)

// rollout is a registry whose deployment advances by one state on each read, and then stays in the last state.
type rollout struct {
	fakeRegistry
	before []wire.DeploymentView // states before the stage starts its rollout
	states []wire.DeploymentView
	reads  int
}

func (r *rollout) Deployment(context.Context, string, uint64) (wire.DeploymentView, uint64, error) {
	if len(r.started) == 0 && len(r.before) > 0 {
		d := r.before[0]
		r.before = r.before[1:]
		return d, 0, nil
	}
	r.reads++
	return r.states[min(r.reads, len(r.states))-1], uint64(r.reads), nil
}

// deploying returns a deployment in which version 2 is being rolled out.
func deploying(percent, ready int) wire.DeploymentView {
	return wire.DeploymentView{
		Deployment: wire.Deployment{Next: 2, Auto: true, Routes: []wire.Route{{Version: 1, Percent: 100 - percent}, {Version: 2, Percent: percent}}},
		Versions:   []wire.DeployedVersion{{Version: 2, Percent: percent, Ready: ready, Wanted: 1, Reason: "no worker"}},
	}
}

func TestPromote_WaitsUntilVersionServes(t *testing.T) {
	t.Parallel()
	ended := wire.DeploymentView{Deployment: wire.Deployment{Status: wire.Ended, Reason: "port in use"}}
	stopped := wire.DeploymentView{Deployment: wire.Deployment{Status: wire.Ended, Stopped: true}}
	restarting := wire.DeploymentView{Deployment: wire.Deployment{Status: wire.Starting, Next: 1, Auto: true}}
	rolledBack, manual := deploying(0, 1), deploying(0, 1)
	rolledBack.Next, rolledBack.Reason, manual.Auto = 0, "too slow", false
	for name, c := range map[string]struct {
		before  []wire.DeploymentView
		states  []wire.DeploymentView
		started uint64
		failure string
	}{
		"first canary step": {states: []wire.DeploymentView{deploying(0, 0), deploying(0, 1), deploying(10, 1)}},
		"replica restarts":  {states: []wire.DeploymentView{deploying(100, 0), deploying(100, 1)}},
		"stale read":        {states: []wire.DeploymentView{ended, deploying(10, 1)}, started: 2},
		"replicas fail":     {states: []wire.DeploymentView{deploying(0, 0), ended}, failure: "port in use"},
		"rolled back":       {states: []wire.DeploymentView{rolledBack}, failure: "too slow"},
		"stopped model":     {states: []wire.DeploymentView{stopped}, started: 1},
		"restarted model":   {before: []wire.DeploymentView{restarting, restarting}, states: []wire.DeploymentView{deploying(100, 1)}},
		"manual":            {states: []wire.DeploymentView{manual}, failure: "--manual"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				b := newStageRunner(t)
				manifest := b.put("{}")
				r := &rollout{before: append(c.before, wire.DeploymentView{}), states: c.states}
				r.versions, r.out.Index = []wire.ModelVersion{{Version: 2, Manifest: manifest}}, c.started
				b.env.Registry = r
				_, err := b.run(stagekind.Promote, wire.PromoteSettings{Name: "m", Deploy: new(jobfile.DefaultDeploy())}, map[string]string{"manifest": manifest})
				_, final := errors.AsType[*dataplane.InputError](err)
				if c.failure == "" && err != nil || c.failure != "" && (!final || !strings.Contains(err.Error(), c.failure)) {
					t.Errorf("error %v, want %q", err, c.failure)
				}
				if r.reads < len(c.states) || len(r.before) > 0 {
					t.Errorf("ended after %d of %d states", r.reads, len(c.states))
				}
			})
		})
	}
}

func TestAwaitServing_GivesUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		env := task.Env{Registry: &rollout{states: []wire.DeploymentView{deploying(100, 0)}}, Progress: func(wire.Progress) {}}
		err := awaitServing(t.Context(), env, "m", 2, 0)
		if _, final := errors.AsType[*dataplane.InputError](err); !final || !strings.Contains(err.Error(), "no worker") {
			t.Errorf("error %v, want the reason of the replica", err)
		}
	})
}

func TestPromote_ReportsRolledBackVersion(t *testing.T) {
	t.Parallel()
	for _, deploy := range []*jobfile.DeploySpec{nil, new(jobfile.DefaultDeploy())} {
		b := newStageRunner(t)
		manifest := b.put("{}")
		o := &fakeRegistry{versions: []wire.ModelVersion{{Version: 2, Manifest: manifest}}, out: wire.Outcome{Code: wire.CodeRolledBack, Error: "why"}}
		b.env.Registry = o
		r, err := b.run(stagekind.Promote, wire.PromoteSettings{Name: "m", Deploy: deploy}, map[string]string{"manifest": manifest})
		var got promoteResult
		if err = errors.Join(err, json.Unmarshal(r.Result, &got)); err != nil || got != (promoteResult{Version: 2, Why: "why"}) {
			t.Fatalf("result %+v, error %v", got, err)
		}
		if deploy == nil && !o.promoted[0].Unattended || deploy != nil && !o.started[0].Unattended {
			t.Errorf("requests %+v and %+v are not unattended", o.promoted, o.started)
		}
	}
}
