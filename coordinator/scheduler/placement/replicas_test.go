package placement_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
)

func TestDecide_SpreadsReplicasAcrossNodesWithoutFreeCores(t *testing.T) {
	h := newTraffic(t, 1)
	h.node("n3", 1)
	h.submit("busy", 0, stage("s", jobfile.Batch, 9)) // occupies every core
	h.decide()
	h.start(1, func() jobfile.DeploySpec { s := specOf("blue-green"); s.Replicas = 5; return s }())
	h.decide()
	on := map[string]int{}
	for _, k := range h.s.Read().Tasks(nil, h.deployment().Jobs[1], state.ServeStage) {
		on[k.Node]++
	}
	if d := cmp.Diff(map[string]int{"n1": 2, "n2": 2, "n3": 1}, on); d != "" {
		t.Error(d)
	}
}
