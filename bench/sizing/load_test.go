package sizing

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/wire"
)

// loadedCluster runs each job for a minute on worker w1, which offers both cores of its machine. The job's tasks use one core.
type loadedCluster struct {
	fakeCluster
	read  func(poll int) (*wire.MachineUse, error)
	polls int
}

func (c *loadedCluster) JobStages(_ context.Context, id, _ string) (wire.JobView, error) {
	task := wire.Task{Attempt: 1, Node: "w1", Usage: &wire.TaskUsage{Node: "w1", Usage: wire.Usage{CPUMS: 30_000}}}
	stage := wire.StageView{TaskList: []wire.Task{task}, Workers: []string{"w1"}, Usage: &wire.StageUsage{}}
	return wire.JobView{Job: wire.Job{ID: id, Ended: 60_000}, Stages: []wire.StageView{stage, stage}}, nil
}

func (c *loadedCluster) Nodes(context.Context) ([]wire.NodeView, error) {
	c.polls++
	machine, err := c.read(c.polls)
	if err != nil {
		return nil, err
	}
	worker := wire.Node{ID: "w1", Addr: "a:7075", Resources: wire.Resources{Cores: 2}}
	unused := wire.NodeView{Node: wire.Node{ID: "w2", Addr: "b:7075"}}
	return []wire.NodeView{{Node: worker, Machine: machine}, unused}, nil
}

func TestRun_JudgesMeanLoadOfItsWorkers(t *testing.T) {
	quiet := &wire.MachineUse{Cores: 1, AllCores: 2}
	busy := &wire.MachineUse{Cores: 2, AllCores: 2}
	for name, c := range map[string]struct {
		first, rest              *wire.MachineUse // in the first 20 polls, and in the others
		firstErr                 error
		wantDisturbed, wantDoubt string
	}{
		"quiet":            {first: quiet, rest: quiet},
		"busy":             {first: busy, rest: busy, wantDisturbed: "50 % of the cores of w1"},
		"briefly busy":     {first: busy, rest: quiet},
		"mostly busy":      {first: quiet, rest: busy, wantDisturbed: "w1"},
		"failed polls":     {firstErr: errors.New("connection refused"), rest: busy, wantDisturbed: "50 %"},
		"too few readings": {first: busy, wantDoubt: "w1"},
		"no readings":      {wantDoubt: "w1"},
	} {
		t.Run(name, func(t *testing.T) {
			run := measureMinute(t, func(poll int) (*wire.MachineUse, error) {
				if poll <= 20 {
					return c.first, c.firstErr
				}
				return c.rest, nil
			})
			expectPart(t, "disturbances", strings.Join(run.Disturbances, "; "), c.wantDisturbed)
			expectPart(t, "unchecked", run.Unchecked, c.wantDoubt)
		})
	}
}

// measureMinute measures one run of a loadedCluster in simulated time.
func measureMinute(t *testing.T, read func(poll int) (*wire.MachineUse, error)) (run Run) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := Benchmark{Cluster: &loadedCluster{read: read}}
		b.Await = func(context.Context, string, Size) (bool, error) {
			<-time.After(time.Minute)
			return false, nil
		}
		var err error
		run, err = b.measure(t.Context(), wire.BenchmarkRequest{}, Size{Workers: 1})
		if err != nil {
			t.Fatal(err)
		}
	})
	return run
}

func TestAverageReadings_KeepsHostWithoutPort(t *testing.T) {
	got := averageReadings([]nodeReading{{addr: "10.0.0.1:7075"}}, 1000)
	if got.host != "10.0.0.1" {
		t.Errorf("host = %q, want 10.0.0.1", got.host)
	}
}
