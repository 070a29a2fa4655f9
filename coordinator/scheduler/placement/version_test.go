package placement_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// A task waits for a worker that supports its stage version, and does not delay other tasks.
func TestDecide_PlacesTaskOnlyOnWorkerThatSupportsStageVersion(t *testing.T) {
	c := newCluster(t)
	worker := func(id string, stages map[stagekind.Kind][]int) {
		c.Apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
			ID: id, Session: "s", Resources: wire.Resources{Cores: 8}, Stages: stages,
		}})
	}
	stage := func(kind stagekind.Kind, version int) wire.Stage {
		return wire.Stage{Name: "s", Kind: kind, Run: jobfile.Batch, Tasks: 1, Version: version, Resources: wire.Resources{Cores: 1}}
	}
	placed := func(when string, want map[string]string) {
		t.Helper()
		c.Decide()
		for job, node := range want {
			if k, _ := c.Store.Read().Task(nil, job+"/s/0"); k.Node != node {
				t.Errorf("%s: the task of %s is on %q, want %q", when, job, k.Node, node)
			}
		}
	}
	worker("silent", nil)
	worker("old", map[stagekind.Kind][]int{stagekind.Shard: {1}})
	c.Submit("next", 9, stage(stagekind.Shard, 2))
	c.Submit("same", 1, stage(stagekind.Shard, 1))
	placed("without a worker of the version", map[string]string{"next": "", "same": "old"})
	worker("new", map[stagekind.Kind][]int{stagekind.Shard: {1, 2}})
	placed("with one", map[string]string{"next": "new", "same": "old"})
}
