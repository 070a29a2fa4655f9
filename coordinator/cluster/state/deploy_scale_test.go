package state_test

import (
	"testing"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// A serving version can be scaled up and down. Replicas that are not serving are removed first.
func TestStartDeployment_ScalesDeployedVersion(t *testing.T) {
	l := deployed(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	l.start(1)
	first, _ := l.serve(1)
	l.move(all(1)...)
	scale := func(replicas int) (d wire.Deployment, tasks []*wire.Task) {
		t.Helper()
		c := startOf(1)
		c.Spec.Replicas, c.Spec.P99MS = replicas, 77
		l.must(wire.CmdStartDeployment, c)
		return l.deployment(), l.replicas(1)
	}
	if d, tasks := scale(4); len(tasks) != 4 || d.Spec.Replicas != 4 || d.Spec.P99MS != 77 || d.Jobs[1] != "serve1" {
		t.Errorf("%+v: %+v", d, tasks)
	}
	d, tasks := scale(1)
	if len(tasks) != 1 || tasks[0].ID != first || tasks[0].Status != wire.Running {
		t.Errorf("%+v", tasks)
	}
	if row := explain.DeploymentView(l.s.Read(), nil, &d).Versions[0]; row.Wanted != 1 || row.Ready != 1 {
		t.Errorf("%+v", row)
	}
	if s, _ := l.s.Read().Stage(nil, "serve1", state.ServeStage); s.Tasks != 1 || s.Status != wire.Running {
		t.Errorf("%+v", s)
	}
	index := l.deployment().ModifyIndex
	if scale(1); l.deployment().ModifyIndex != index {
		t.Error("the same settings change the deployment")
	}
}

func TestStartDeployment_ResizesCacheOfDeployedVersion(t *testing.T) {
	l := deployed(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: wire.FeatureLevel})
	c := startOf(1)
	c.Stages[0].Kind, c.Stages[0].Settings = stagekind.Serve, []byte(`{"version":1}`)
	l.must(wire.CmdStartDeployment, c)
	for _, size := range []int64{1024, 512, 0} {
		c.Spec.CacheMB = size
		l.must(wire.CmdStartDeployment, c)
		s, _ := l.s.Read().Stage(nil, "serve1", state.ServeStage)
		if got := l.s.Read().MemoryFor(s); got != size {
			t.Errorf("cache_mb %d: a replica needs %d MB, want %d", size, got, size)
		}
	}
}
