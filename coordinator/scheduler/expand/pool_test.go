package expand_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/wire"
)

func TestSubmit_GivesSameStagesInEveryPool(t *testing.T) {
	const keys = "register: {model: m}\n"
	if d := cmp.Diff(schedulertest.SubmitPipeline(t, keys), schedulertest.SubmitPipeline(t, keys+"pool: red\n")); d != "" {
		t.Errorf("stages (-without a pool +with a pool):\n%s", d)
	}
}

func TestRetrain_KeepsPoolOnlyIfItHasWorker(t *testing.T) {
	h := schedulertest.Learned(t)
	original := wire.Job{ID: "pooled", Kind: "pipeline", Pool: "red", Spec: schedulertest.Weekly + "\npool: red\n", At: schedulertest.Noon}
	h.Must(wire.CmdSubmitJob, wire.SubmitJob{Job: original, Stages: []wire.Stage{schedulertest.Stage("s", jobfile.Batch, 1)}})
	spec, _, err := expand.ParseStored(&original)
	if err != nil {
		t.Fatal(err)
	}
	old, _ := h.Store.Read().Version(nil, schedulertest.Rasch, 1)
	version := *old
	version.Job = original.ID
	retrain := func(wantPool string) []wire.Stage {
		t.Helper()
		c, err := expand.Retrain(h.Store.Read(), &version, wire.ModelManifest{Model: version.Model, Spec: spec.Model, Train: spec.Train})
		if err != nil {
			t.Fatal(err)
		}
		stored, _, err := expand.ParseStored(&c.Job)
		if err != nil {
			t.Fatal(err)
		}
		h.Cluster.Expect("pool of the job", wantPool, c.Job.Pool)
		h.Cluster.Expect("pool in the job file", wantPool, stored.Pool)
		return c.Stages
	}

	h.PoolNode("w", "red", 1)
	inPool := retrain("red")
	h.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "w", Status: wire.NodeDown})
	h.Cluster.Expect("stages", inPool, retrain(""))
}
