package state_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// gpuWorker returns a worker of this release with one GPU of a model.
func gpuWorker(id, model string) wire.Node {
	gpu := map[string]wire.GPU{
		"T4":   {Capability: 7.5, MemoryMB: 15_000},
		"A100": {Capability: 8, MemoryMB: 82_000},
		"L4":   {Capability: 8.9, MemoryMB: 23_000},
		"H100": {Capability: 9, MemoryMB: 81_000},
	}[model]
	gpu.Name = model
	resources := wire.Resources{Cores: 4, MemoryMB: 1 << 20, GPUs: wire.GPUs{100}}
	return wire.Node{ID: id, Session: "s-" + id, Resources: resources, GPUs: []wire.GPU{gpu}, Stages: stagekind.Versions()}
}

// logWithGPUs returns a cluster at a feature level whose workers w0, w1, … have one GPU each.
func logWithGPUs(t *testing.T, level int, models ...string) *log {
	t.Helper()
	l := newLog(t)
	l.must(wire.CmdFeatureLevel, wire.SetFeatureLevel{Level: level})
	for k, model := range models {
		l.must(wire.CmdRegisterNode, wire.RegisterNode{Node: gpuWorker(fmt.Sprint("w", k), model)})
	}
	return l
}

// submitBF16 submits job j, whose stage trains in bf16 on at least minimum GPUs.
func (l *log) submitBF16(minimum int) {
	l.t.Helper()
	l.submit("j", wire.Stage{
		Name: "train", Kind: stagekind.Train, Run: jobfile.Elastic, Tasks: 4, Min: minimum, GPU: 100,
		Resources: wire.Resources{Cores: 1}, Settings: json.RawMessage(`{"train":{"precision":"bf16"}}`),
	})
}

func (l *log) expectGPUKind(want state.GPUKind) {
	l.t.Helper()
	v := l.s.Read()
	s, _ := v.Stage(nil, "j", "train")
	if got := v.GPUKindFor(nil, s); got != want {
		l.t.Errorf("kind of GPU = %v, want %v", got, want)
	}
}

func TestGPUKindFor_PrefersTheBestKindThatHoldsTheMinimum(t *testing.T) {
	for name, c := range map[string]struct {
		models  []string
		minimum int
		want    state.GPUKind
	}{
		"clusters before memory": {models: []string{"A100", "H100", "L4"}, minimum: 1, want: 9},
		"memory before age":      {models: []string{"L4", "A100", "L4"}, minimum: 1, want: 8},
		"too few of the best":    {models: []string{"L4", "H100", "L4"}, minimum: 2, want: 8.9},
		"too few of each":        {models: []string{"L4", "A100", "T4", "T4"}, minimum: 2, want: 8},
		"no suitable GPU":        {models: []string{"T4"}, minimum: 1, want: state.AnyGPU},
	} {
		t.Run(name, func(t *testing.T) {
			l := logWithGPUs(t, featurelevel.Newest, c.models...)
			l.submitBF16(c.minimum)
			l.expectGPUKind(c.want)
		})
	}
}

func TestGPUKindFor_KeepsTheKindUntilItsTasksAreLost(t *testing.T) {
	l := logWithGPUs(t, featurelevel.Newest, "L4")
	l.submitBF16(1)
	placement := on("j/train/0", "w0")
	placement.Granted.GPUs[0] = 100
	l.place(false, placement)
	l.must(wire.CmdRegisterNode, wire.RegisterNode{Node: gpuWorker("late", "H100")})
	l.expectGPUKind(8.9)

	l.must(wire.CmdNodeStatus, wire.SetNodeStatus{Node: "w0", Status: wire.NodeDown})
	l.expectGPUKind(9)
}

func TestWaiting_SaysWhatBF16Lacks(t *testing.T) {
	for name, c := range map[string]struct {
		models  []string
		minimum int
		want    string
	}{
		"old GPU":    {[]string{"T4"}, 1, "compute capability 8.0 or later, which bf16 requires (the best is T4"},
		"mixed GPUs": {[]string{"L4", "A100"}, 2, "room for 2 tasks on GPUs with compute capability 8.0"},
		"other GPUs": {[]string{"L4", "H100"}, 1, "only GPUs with compute capability 9.0"},
	} {
		t.Run(name, func(t *testing.T) {
			l := logWithGPUs(t, featurelevel.Newest, c.models...)
			l.submitBF16(c.minimum)
			if got := l.s.Read().Waiting("j")[0].Reason; !strings.Contains(got, c.want) {
				t.Errorf("got reason %q, want %q in it", got, c.want)
			}
		})
	}
}
