package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/schedulertest"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// registerAllowing registers a worker that allows one program.
func registerAllowing(c *schedulertest.Cluster, id, program string, memoryMB int64) {
	c.Must(wire.CmdRegisterNode, wire.RegisterNode{Node: wire.Node{
		ID: id, Session: "s", Exec: true, Programs: []string{program},
		Stages: stagekind.Versions(), Resources: wire.Resources{Cores: 1, MemoryMB: memoryMB},
	}})
}

// submitExport submits a job whose only stage runs the program "export".
func submitExport(c *schedulertest.Cluster, job string, memoryMB int64) *wire.Stage {
	s := schedulertest.Stage("s", jobfile.Batch, 1)
	s.Kind = stagekind.Exec
	s.Settings = []byte(`{"command":["export"]}`)
	s.Resources.MemoryMB = memoryMB
	c.Submit(job, 0, s)
	stored, _ := c.Store.Read().Stage(nil, job, "s")
	return stored
}

func TestRegisterNode_StoresNoProgramsBeforeUpgradeIsFinished(t *testing.T) {
	c := schedulertest.NewClusterAtLevel(t, featurelevel.AllowedPrograms-1)
	registerAllowing(c, "w", "sh", 100)
	c.Expect("programs", []string(nil), c.Store.Read().Nodes(nil)[0].Programs)
}

func TestJobView_NamesProgramOfWaitingCommand(t *testing.T) {
	const absent = `no worker that allows the program "export" is ready (etl is draining)`
	const excluded = `only workers that allow the program "export" count`
	for name, tc := range map[string]struct {
		drained  []string
		isBusy   bool
		memoryMB int64
		want     string
	}{
		"its worker is drained":   {drained: []string{"etl"}, want: absent},
		"all workers are drained": {drained: []string{"etl", "other"}, want: absent},
		"its worker is too small": {memoryMB: 500, want: "etl, has 100 MB"},
		"a large worker forbids":  {memoryMB: 500, want: excluded},
		"its worker is busy":      {isBusy: true, want: excluded},
	} {
		t.Run(name, func(t *testing.T) {
			c := schedulertest.NewCluster(t)
			registerAllowing(c, "etl", "export", 100)
			registerAllowing(c, "other", "sh", 900)
			for _, id := range tc.drained {
				c.Must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: id, Status: wire.NodeDraining})
			}
			if tc.isBusy {
				submitExport(c, "earlier", 0)
			}
			submitExport(c, "j", tc.memoryMB)
			c.Decide()
			if got := viewOfJob(c, "j").Stages[0].Reason; !strings.Contains(got, tc.want) {
				t.Errorf("reason = %q, want it to contain %q", got, tc.want)
			}
		})
	}
}

// A command that crashes its only worker must fail, instead of waiting for a worker that forbids it.
func TestRoomBesideServices_IsZeroIfProgramIsForbidden(t *testing.T) {
	c := schedulertest.NewCluster(t)
	registerAllowing(c, "etl", "export", 100)
	registerAllowing(c, "other", "sh", 100)
	s := submitExport(c, "j", 0)
	v := c.Store.Read()
	for id, want := range map[string]int{"etl": 1, "other": 0} {
		n, _ := v.Node(nil, id)
		c.Expect("room on "+id, want, v.RoomBesideServices(n, s))
	}
}
