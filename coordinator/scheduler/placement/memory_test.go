package placement_test

import (
	"slices"
	"testing"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/expand"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// sized adds a worker with 8 cores and the given memory in GB.
func (c *cluster) sized(id string, gb int64) {
	c.T.Helper()
	c.Apply(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: id, Session: "s", Stages: stagekind.Versions(), Resources: wire.Resources{Cores: 8, MemoryMB: gb << 10},
	}})
}

// dataset registers a dataset with the given number of events.
func (c *cluster) dataset(id string, events int64) {
	c.T.Helper()
	c.Node("importer", 1)
	c.Submit("import-"+id, 0, schedulertest.Stage("import", jobfile.Batch, 1))
	c.Decide()
	for _, k := range c.Running() {
		c.Apply(wire.CmdTaskResult, wire.TaskResult{Task: k.ID, Token: k.Token, Dataset: &wire.Dataset{ID: id, Events: events, Skills: 100}})
	}
	c.Apply(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "importer", Status: wire.NodeDown})
}

// train submits a training job for a dataset.
func (c *cluster) train(job, dataset string) {
	c.T.Helper()
	spec := jobfile.DefaultSpec()
	spec.Name, spec.Kind, spec.Data.Events, spec.Train.Workers = job, "train", "dataset:"+dataset, jobfile.Workers{Min: 1, Max: 1}
	stages, err := expand.Stages(spec, expand.Run{Level: c.Store.Read().Level()})
	if err != nil {
		c.T.Fatal(err)
	}
	c.Submit(job, 0, stages...)
}

// where lists the running tasks with their nodes.
func (c *cluster) where() (all []string) {
	for _, k := range c.Running() {
		all = append(all, k.ID+" on "+k.Node)
	}
	slices.Sort(all)
	return all
}

func (c *cluster) runs(when string, want ...string) {
	c.T.Helper()
	c.Decide()
	if got := c.where(); !slices.Equal(got, want) {
		c.T.Errorf("%s: %v run, want %v", when, got, want)
	}
}

func (c *cluster) reason(job string) string {
	v := c.Store.Read()
	j, _ := v.Job(nil, job)
	return jobview.Of(v, nil, j, jobview.AllStages).Reason
}

func TestDecide_DoesNotOvercommitMemory(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.dataset("large", 199e6)
	c.dataset("small", 1e5)
	c.sized("a", 6)
	c.train("one", "large")
	c.train("two", "large")
	c.train("tiny", "small")
	c.runs("one machine", "one/shard/0 on a", "tiny/shard/0 on a")
	if got, want := c.Store.Read().Waiting("two")[0].Reason, "waits for a worker with free cores and 3929 MB of free memory"; got != want {
		t.Errorf("the second one %s, want %s", got, want)
	}
	c.sized("b", 6)
	c.runs("two machines", "one/shard/0 on a", "tiny/shard/0 on a", "two/shard/0 on b")
	c.Finish()
	c.runs("trainings", "one/train/0 on a", "tiny/train/0 on a", "two/train/0 on b")
}

func TestDecide_OversizedJobReportsReasonAndWaitsForLargerWorker(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.dataset("large", 199e6)
	c.sized("w1", 1)
	c.sized("w2", 2)
	c.train("big", "large")
	c.runs("small machines")
	const want = "stage shard needs about 3.8 GB of memory, but the largest worker, w2, has 2.0 GB: start a larger worker and the job will continue"
	if got := c.reason("big"); got != want {
		t.Errorf("the job waits because:\n%s, want\n%s", got, want)
	}
	c.sized("w3", 12)
	c.runs("a large machine", "big/shard/0 on w3")
	if got := c.reason("big"); got != "" {
		t.Errorf("it runs, and says: %s", got)
	}
	c.Apply(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "w3", Status: wire.NodeDown})
	c.sized("unknown", 0) // simulates a system that does not report its memory
	c.runs("a machine of unknown size", "big/shard/0 on unknown")
}

// Until the upgrade is finished, memory estimates are ignored, so that tasks are placed as in the previous release.
func TestDecide_IgnoresMemoryEstimatesBeforeUpgrade(t *testing.T) {
	t.Parallel()
	c := newClusterAtLevel(t, featurelevel.MemoryEstimates-1)
	c.dataset("large", 100e6)
	c.sized("a", 1)
	c.train("one", "large")
	c.runs("before", "one/shard/0 on a")
	if k := c.Running()[0]; k.Granted.MemoryMB != 0 || c.reason("one") != "" {
		t.Errorf("granted %+v, %s", k.Granted, c.reason("one"))
	}
}
