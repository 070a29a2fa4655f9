package placement_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestRemainingStages_ListsStagesThatADrainDoesNotMove(t *testing.T) {
	t.Parallel()
	remaining := []wire.RemainingStage{{Job: "job", Stage: "s", Owner: "test"}}
	for name, tc := range map[string]struct {
		kind  stagekind.Kind
		run   jobfile.RunKind
		tasks int
		want  []wire.RemainingStage
	}{
		"command with two tasks": {kind: stagekind.Exec, run: jobfile.Batch, tasks: 2, want: remaining},
		"reader of a source":     {kind: stagekind.Extract, run: jobfile.Elastic, tasks: 1, want: remaining},
		"training":               {kind: stagekind.Train, run: jobfile.Elastic, tasks: 1},
		"replica":                {kind: stagekind.Serve, run: jobfile.Service, tasks: 1},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.addExecNode("w", wire.Resources{Cores: 4})
			s := schedulertest.Stage("s", tc.run, tc.tasks)
			s.Kind = tc.kind
			if tc.run == jobfile.Elastic {
				s.Min = 1
			}
			c.Submit("job", 0, s)
			c.Decide()
			c.Expect("running tasks", tc.tasks, len(c.Running()))
			list := func() []wire.RemainingStage {
				v := c.Store.Read()
				return placement.RemainingStages(v, nil, v.Nodes(nil)[0])
			}

			c.Expect("stages before the drain", []wire.RemainingStage(nil), list())
			c.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "w", Status: wire.NodeDraining})
			c.Expect("stages after the drain", tc.want, list())
		})
	}
}
