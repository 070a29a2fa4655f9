package state_test

import (
	"cmp"
	"strings"
	"testing"

	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func placeOn(node, task string, granted wire.Resources) wire.Assign {
	return wire.Assign{Placements: []wire.Placement{{Task: task, Node: node, Session: "s", Granted: granted}}}
}

func viewOfJob(c *schedulertest.Cluster, id string) wire.JobView {
	j, _ := c.Store.Read().Job(nil, id)
	return jobview.Of(c.Store.Read(), nil, j, jobview.AllStages)
}

func TestAssign_RefusesWorkerOfAnotherPool(t *testing.T) {
	c := schedulertest.NewCluster(t)
	c.Node("plain", 1)
	c.PoolNode("red", "red", 1)
	c.Submit("ordinary", 0, schedulertest.Stage("s", jobfile.Batch, 1))
	c.SubmitTo("red", "pooled", 0, schedulertest.Stage("s", jobfile.Batch, 1))
	c.Expect("job without a pool", wire.CodeConflict, c.Apply(wire.CmdAssign, placeOn("red", "ordinary/s/0", wire.Resources{})).Code)
	c.Expect("job with a pool", wire.CodeConflict, c.Apply(wire.CmdAssign, placeOn("plain", "pooled/s/0", wire.Resources{})).Code)
}

func TestRegisterNode_ReleasesTasksIfPoolChanges(t *testing.T) {
	c := schedulertest.NewCluster(t)
	c.PoolNode("w", "red", 1)
	c.SubmitTo("red", "j", 0, schedulertest.Stage("s", jobfile.Batch, 1))
	c.Decide()
	c.PoolNode("w", "red", 1)
	c.Expect("tasks in the same pool", 1, len(c.Running()))
	c.PoolNode("w", "blue", 1)
	c.Expect("tasks in another pool", 0, len(c.Running()))
}

func TestRegisterNode_StoresNoPoolBeforeUpgradeIsFinished(t *testing.T) {
	c := schedulertest.NewClusterAtLevel(t, featurelevel.Pools-1)
	c.PoolNode("w", "red", 1)
	c.Expect("pool", "", c.Store.Read().Nodes(nil)[0].Pool)
}

func TestCanSuspend_SparesLastUsableWorkerOfPool(t *testing.T) {
	c := schedulertest.NewCluster(t)
	c.PoolNode("w", "red", 1)
	c.Node("plain", 1)
	n, _ := c.Store.Read().Node(nil, "w")
	c.Expect("beside another pool", false, c.Store.Read().CanSuspend(n, wire.EvidenceSuspicion))
	c.PoolNode("peer", "red", 1)
	c.Expect("beside a worker of its pool", true, c.Store.Read().CanSuspend(n, wire.EvidenceSuspicion))
}

func TestPoolWarning_ListsOtherPools(t *testing.T) {
	const waits = " is ready, so the job waits until such a worker starts "
	c := schedulertest.NewCluster(t)
	c.Expect("cluster without pools", "", c.Store.Read().PoolWarning(""))
	c.Expect("first pool", "no worker of pool red"+waits+"(there are no other pools)", c.Store.Read().PoolWarning("red"))
	c.PoolNode("a", "red", 1)
	c.PoolNode("b", "blue", 1)
	c.PoolNode("c", "red", 1)
	c.Expect("pool with workers", "", c.Store.Read().PoolWarning("red"))
	c.Expect("no pool", "no worker without a pool"+waits+"(other pools: blue, red)", c.Store.Read().PoolWarning(""))
	c.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "b", Status: wire.NodeDown})
	c.Expect("pool whose worker is down", "no worker of pool blue"+waits+"(other pools: red)", c.Store.Read().PoolWarning("blue"))
}

func TestInheritedPool_NeedsReadyWorker(t *testing.T) {
	c := schedulertest.NewCluster(t)
	earlier := &wire.Job{Pool: "red"}
	c.Node("plain", 1)
	c.PoolNode("w", "red", 1)
	c.Expect("with a ready worker", "red", c.Store.Read().InheritedPool(earlier))
	c.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "w", Status: wire.NodeDraining})
	c.Expect("with a draining worker", "", c.Store.Read().InheritedPool(earlier))
}

func TestJobView_SaysWhatEligibleWorkersLack(t *testing.T) {
	small := wire.Resources{Cores: 1, MemoryMB: 100}
	large := wire.Resources{Cores: 4, MemoryMB: 900}
	smallGPU := wire.Resources{Cores: 1, MemoryMB: 100, GPUs: wire.GPUs{100}}
	for name, tc := range map[string]struct {
		workers []wire.Node
		pool    string
		stage   wire.Stage
		want    string
	}{
		"no worker":  {want: "waits because no worker is ready"},
		"empty pool": {workers: []wire.Node{{}}, pool: "red", want: "waits because no worker of pool red is ready"},
		"only pools": {workers: []wire.Node{{Pool: "red"}}, want: "waits because no worker without a pool is ready"},
		"no GPU":     {workers: []wire.Node{{}}, stage: wire.Stage{GPU: 50}, want: "(no worker offers a GPU)"},
		"GPU in a pool": {
			workers: []wire.Node{{}, {Pool: "red", Resources: smallGPU}},
			stage:   wire.Stage{GPU: 50}, want: "(no worker without a pool offers a GPU)",
		},
		"permission in a pool": {
			workers: []wire.Node{{}, {Pool: "red", Exec: true}},
			stage:   wire.Stage{Kind: stagekind.Exec}, want: "; no worker without a pool allows them",
		},
		"permission and GPU apart": {
			workers: []wire.Node{{Exec: true}, {Resources: smallGPU}},
			stage:   wire.Stage{Kind: stagekind.Exec, GPU: 100}, want: "(no worker that allows exec stages offers a GPU)",
		},
		"memory and GPU apart": {
			workers: []wire.Node{{Resources: large}, {Resources: smallGPU}},
			stage:   wire.Stage{GPU: 100, Resources: wire.Resources{MemoryMB: 500}}, want: "the largest GPU worker, b, has 100 MB",
		},
		"memory in another pool": {
			workers: []wire.Node{{Resources: large}, {Pool: "red", Resources: small}}, pool: "red",
			stage: wire.Stage{Resources: wire.Resources{MemoryMB: 500}}, want: "the largest worker of pool red, b, has 100 MB",
		},
		"room in another pool": {
			workers: []wire.Node{{Resources: large}, {Pool: "red", Resources: small}}, pool: "red",
			stage: wire.Stage{Run: jobfile.Gang, Tasks: 2, Resources: wire.Resources{Cores: 1}}, want: "can hold only 1",
		},
		"suspension": {
			workers: []wire.Node{{Fault: &wire.NodeFault{Evidence: wire.EvidenceCheck}}},
			want:    "; every worker that could run it is suspended",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := schedulertest.NewCluster(t)
			for k, n := range tc.workers {
				n.ID = "ab"[k : k+1]
				n.Session = "s"
				n.Stages = stagekind.Versions()
				c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: n})
			}
			s := tc.stage
			s.Name = "s"
			s.Kind = cmp.Or(s.Kind, stagekind.Noop)
			s.Run = cmp.Or(s.Run, jobfile.Batch)
			s.Tasks = max(s.Tasks, 1)
			c.SubmitTo(tc.pool, "j", 0, s)
			if got := viewOfJob(c, "j").Stages[0].Reason; !strings.Contains(got, tc.want) {
				t.Errorf("reason = %q, want it to contain %q", got, tc.want)
			}
		})
	}
}

func TestJobView_NamesJobThatHoldsTheResource(t *testing.T) {
	c := schedulertest.NewCluster(t)
	c.PoolNode("a", "red", 1)
	c.Node("b", 1)
	c.GPUNode("c", 4, 1)
	onCPU := schedulertest.Stage("s", jobfile.Batch, 1)
	onGPU := onCPU
	onGPU.GPU = 100
	c.SubmitTo("red", "foreign", 0, onCPU)
	c.Must(wire.CmdAssign, placeOn("a", "foreign/s/0", onCPU.Resources))
	for node, job := range map[string]string{"b": "elsewhere", "c": "beside"} {
		c.Submit(job, 0, onCPU)
		c.Must(wire.CmdAssign, placeOn(node, job+"/s/0", onCPU.Resources))
	}
	c.Submit("waits", 0, onGPU)
	const reason = "waits for a worker with free cores and 100 % of a GPU"
	c.Expect("reason beside a free GPU", "stage s "+reason, viewOfJob(c, "waits").Reason)

	c.Submit("holder", 0, onGPU)
	c.Must(wire.CmdAssign, placeOn("c", "holder/s/0", wire.Resources{Cores: 1, GPUs: wire.GPUs{100}}))
	view := viewOfJob(c, "waits")
	c.Expect("job's reason", "stage s "+reason+"; job holder runs on worker c", view.Reason)
	c.Expect("stage's reason", reason+"; job holder runs on worker c", view.Stages[0].Reason)
	c.Expect("alert's reason", reason, c.Store.Read().Waiting("waits")[0].Reason)
}

func TestJobView_SumsReservedCoresAndGPUs(t *testing.T) {
	c := schedulertest.NewCluster(t)
	c.GPUNode("w", 8, 2)
	c.Submit("j", 0, schedulertest.Stage("s", jobfile.Batch, 3), schedulertest.Stage("t", jobfile.Batch, 1))
	c.Must(wire.CmdAssign, placeOn("w", "j/s/0", wire.Resources{Cores: 2, GPUs: wire.GPUs{100}}))
	c.Must(wire.CmdAssign, placeOn("w", "j/s/1", wire.Resources{Cores: 1, GPUs: wire.GPUs{0, 50}}))
	c.Must(wire.CmdAssign, placeOn("w", "j/t/0", wire.Resources{Cores: 1}))
	j, _ := c.Store.Read().Job(nil, "j")
	listed := jobview.Of(c.Store.Read(), nil, j, 0)
	c.Expect("cores", 4, listed.Cores)
	c.Expect("GPUs", 1.5, listed.GPUs)
}
