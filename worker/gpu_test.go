package worker

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/kernels/cuda"
	"cohort/kernels/kerneltest"
	"cohort/worker/task"
)

// faultyGPU is a GPU that fails with cuda.ErrLost at its first allocation.
type faultyGPU struct{ cuda.Device }

func (faultyGPU) Limits() cuda.Limits { return cuda.Limits{Processors: 1, Memory: 1 << 30} }
func (faultyGPU) Alloc(int) (cuda.Pointer, error) {
	return 0, fmt.Errorf("%w: result 700", cuda.ErrLost)
}
func (faultyGPU) Close() error { return nil }

func TestGPU_IsWithdrawnOnlyAfterConsecutiveFaults(t *testing.T) {
	t.Parallel()
	var h gpuHealth
	open := func() gpuUse { return gpuUse{1, h.faults[1]} }
	for range 3 {
		if h.record(open(), cuda.ErrLost) || h.record(open(), nil) {
			t.Fatal("a fault now and then withdraws it")
		}
	}
	shared := open()
	for _, err := range []error{cuda.ErrLost, cuda.ErrLost, nil} {
		if h.record(shared, err) {
			t.Fatal("one fault that several tasks meet withdraws it")
		}
	}
	if h.record(open(), context.Canceled) || !h.record(open(), cuda.ErrLost) {
		t.Fatalf("after the next fault: %+v", h)
	}
}

// The worker reports a withdrawn GPU before it reports the failed task, so that the retry is placed elsewhere. A GPU
// that computes wrong results is never offered.
func TestGPU_IsNotOfferedAfterRepeatedFaults(t *testing.T) {
	blobs := lake.NewMemory()
	events, _, err := blobs.Put(t.Context(), strings.NewReader(studentLog()))
	if err != nil {
		t.Fatal(err)
	}
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.Blobs, cfg.GPUs = blobs, []wire.GPU{{Name: "sound"}, {Name: "faulty"}, {Name: "lost"}, {Name: "wrong"}}
	sound := kerneltest.Interpreted{Profile: "T4"}.Start(t)
	wrong := kerneltest.Interpreted{Profile: "T4", Edit: func(ptx string) string { return strings.ReplaceAll(ptx, "sqrt.rn", "abs") }}.Start(t)
	cfg.OpenGPU = func(_ context.Context, o cuda.Options) (cuda.Device, error) {
		if o.Cache != filepath.Join(cfg.DataDir, "kernels") {
			t.Errorf("kernels are kept in %q", o.Cache)
		}
		switch {
		case o.Ordinal == 3:
			return wrong, nil
		case o.Share == 0: // the worker's startup check
			return sound, nil
		case o.Ordinal == 2:
			return nil, cuda.ErrLost
		}
		return faultyGPU{}, nil
	}
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	one, first := []*cluster{c}, []*Node{n}
	r := runStage(t, one, first, wire.Stage{Kind: stagekind.Import, Inputs: map[string]string{"events": events}}, wire.ImportSettings{
		File: "grades.csv", Columns: jobfile.Columns{Student: "user", Skill: "skill", Correct: jobfile.Correct{Column: "correct"}, Time: "time"},
	})
	r = runStage(t, one, first, wire.Stage{Kind: stagekind.Shard, Inputs: r.Outputs}, wire.ShardSettings{MultiSkill: "combine", Shards: 3})
	settings, err := json.Marshal(wire.TrainSettings{
		Window: 15, Split: wire.Split{Test: 0.2, Valid: 0.2, Seed: 1}, Model: jobfile.ModelSpec{Cell: "lstm", Embed: 6, Hidden: 6, Layers: 1},
		Train: jobfile.TrainSpec{Batch: 8, Epochs: 1, Optimizer: "adam", LR: 0.01, Schedule: "constant", Precision: "fp32", Kernels: "auto"},
	})
	if err != nil {
		t.Fatal(err)
	}
	offered := func() [3]int { return [3]int(c.nodes[len(c.nodes)-1].Resources.GPUs[:3]) }
	train := func(ordinal int, orCPU bool) (result wire.TaskResult, after [3]int) {
		c.update(func() {
			const id = "job/train/0"
			token := c.index + 1
			k := wire.Task{ID: id, Status: wire.Running, Token: token, Attempt: 1, Granted: wire.Resources{Cores: 1}}
			k.Granted.GPUs[ordinal] = 100
			c.assignments[id] = wire.Assignment{
				Task:  k,
				Stage: wire.Stage{Job: "job", Name: "train", Kind: stagekind.Train, Run: jobfile.Gang, Inputs: r.Outputs, Settings: settings, OrCPU: orCPU},
				Round: &wire.Round{Job: "job", Stage: "train", Number: token, Members: []wire.Member{{Task: id, Addr: n.Addr()}}},
			}
		})
		c.await(t, "the end of the training", func() bool {
			if len(c.results) == 0 {
				return false
			}
			result, after, c.results = c.results[0], offered(), nil
			return true
		})
		return result, after
	}
	if got, want := c.nodes[0].Resources.GPUs, (wire.GPUs{100, 100, 100, 0}); got != want {
		t.Errorf("the first registration offers %v, want %v", got, want)
	}
	for _, want := range [][3]int{{100, 100, 100}, {100, 0, 100}} {
		if result, after := train(1, false); !strings.Contains(result.Error, "result 700") || result.Cause != wire.CauseTask || after != want {
			t.Errorf("after a fault %v are offered, want %v; %s, %q", after, want, result.Cause, result.Error)
		}
	}
	// Training falls back to the CPU if the GPU cannot be opened.
	if result, _ := train(2, true); result.Error != "" {
		t.Errorf("without the GPU: %s", result.Error)
	}
	c.await(t, "another registration", func() bool { return offered() == [3]int{100, 0, 0} })
}

func TestRecordGPUUse_SuspendsWrongGPUUntilRestart(t *testing.T) {
	t.Parallel()
	c := newCluster()
	cfg := testConfig(t, c)
	cfg.GPUs = make([]wire.GPU, 2)
	cfg.OpenGPU = func(context.Context, cuda.Options) (cuda.Device, error) { return nil, cuda.ErrLost } // avoids the slow check
	n, err := Start(context.Background(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer closeNode(t, c, n)
	if err := n.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	for ordinal := range cfg.GPUs {
		n.setGPUFault(ordinal, "", false)
	}

	wrong := fmt.Errorf("train: %w", &task.WrongGPUError{Reason: "one bit"})
	n.recordGPUUse(gpuUse{ordinal: 1}, wrong)
	n.setGPUFault(1, "", false) // a check that was already due has passed
	if got := n.nextGPUPause(1); got != 0 {
		t.Errorf("next check after %v, want none", got)
	}

	n.checkAfterFailure(t.Context(), t.Context(), wrong)
	var registered wire.Node
	c.update(func() { registered = c.nodes[len(c.nodes)-1] })
	if got, want := registered.Resources.GPUs, (wire.GPUs{100, 0}); got != want {
		t.Errorf("offered GPUs = %v, want %v", got, want)
	}
	if registered.Fault != nil {
		t.Errorf("the worker's fault = %+v, want none", registered.Fault)
	}
}
