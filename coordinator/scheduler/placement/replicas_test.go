package placement_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
)

func TestDecide_SpreadsReplicasAcrossNodesWithoutFreeCores(t *testing.T) {
	h := schedulertest.NewTraffic(t, 1)
	h.Node("n3", 1)
	h.Submit("busy", 0, schedulertest.Stage("s", jobfile.Batch, 9)) // occupies every core
	h.Decide()
	h.Start(1, func() jobfile.DeploySpec { s := schedulertest.SpecOf("blue-green"); s.Replicas = 5; return s }())
	h.Decide()
	on := map[string]int{}
	for _, k := range h.Store.Read().Tasks(nil, h.Deployment().Jobs[1], state.ServeStage) {
		on[k.Node]++
	}
	if d := cmp.Diff(map[string]int{"n1": 2, "n2": 2, "n3": 1}, on); d != "" {
		t.Error(d)
	}
}
