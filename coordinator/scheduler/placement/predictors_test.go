package placement_test

import (
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func TestDecide_ComparesWithAPredictorWhereItCanRun(t *testing.T) {
	for name, c := range map[string]struct{ pooled, plain, want string }{
		"in the pool":      {pooled: "python3", plain: "python3", want: "pooled"},
		"outside the pool": {pooled: "sh", plain: "python3", want: "plain"},
		"nowhere":          {pooled: "sh", plain: "sh", want: "pooled"},
	} {
		t.Run(name, func(t *testing.T) {
			h := schedulertest.NewTraffic(t, 0)
			h.Predictor = &wire.Predictor{Program: "python3", MemoryMB: 300}
			h.Version(1)
			h.Must(wire.CmdPromote, wire.Promote{Model: schedulertest.Rasch, Version: 1, Stage: wire.Production})
			for _, id := range []string{"n1", "n2"} {
				h.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: id, Status: wire.NodeDown})
			}
			for id, n := range map[string]wire.Node{"pooled": {Pool: "red", Programs: []string{c.pooled}}, "plain": {Programs: []string{c.plain}}} {
				n.ID = id
				n.Session = "s"
				n.Exec = true
				n.Resources = wire.Resources{Cores: 2, MemoryMB: 1000}
				n.Stages = stagekind.Versions()
				h.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
			}
			evaluate := schedulertest.Stage("evaluate", jobfile.Batch, 1)
			evaluate.Kind = stagekind.Evaluate
			evaluate.Inputs = map[string]string{"production": wire.ModelInput + schedulertest.Rasch}
			h.SubmitTo("red", "job", 0, evaluate, schedulertest.Stage("other", jobfile.Batch, 1))
			h.Decide()

			got := map[string]string{}
			for _, k := range h.Running() {
				got[k.Stage] = k.Node
				h.Cluster.Expect("reserved memory", k.Stage == "evaluate", k.Granted.MemoryMB >= 300)
			}
			h.Cluster.Expect("workers", map[string]string{"evaluate": c.want, "other": "pooled"}, got)
		})
	}
}
