package state_test

import (
	"strings"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// Two datasets may become identical once a student is erased. All replicas must then keep the same record.
func TestErase_MergesIdenticalDatasetsDeterministically(t *testing.T) {
	t.Parallel()
	first, second, successor := strings.Repeat("a", 64), strings.Repeat("b", 64), strings.Repeat("c", 64)
	for range 50 {
		l := newLog(t)
		l.node("a", "s-a", 1)
		l.imports("first", "import", first)
		l.imports("second", "import", second)
		l.must(wire.CmdErase, wire.Erase{
			Replaced: map[string]string{first: successor, second: successor}, Datasets: []wire.Dataset{{ID: successor}},
		})
		if all := l.s.Read().Datasets(nil); len(all) != 1 || all[0].Name != "second" {
			t.Fatalf("data sets %+v", all)
		}
	}
}

// The production version keeps its weights, even if an archived version with the same weights loses them.
func TestErase_KeepsWeightsSharedWithProductionVersion(t *testing.T) {
	t.Parallel()
	l, weights := registry(t), strings.Repeat("a", 64)
	l.version("once", weights, asIs)
	l.must(wire.CmdPromote, to(1, wire.Production))
	l.submit("again", l.lifeOf(weights)...)
	l.must(wire.CmdTaskResult, wire.TaskResult{Task: "again/evaluate/0", Token: l.place(false, on("again/evaluate/0", "a")), Evaluation: l.found("again", weights)})
	l.must(wire.CmdTaskResult, wire.TaskResult{
		Task: "again/register/0", Token: l.place(false, on("again/register/0", "a")), Version: signedAs("another manifest", weights),
	})
	l.must(wire.CmdPromote, to(2, wire.Production))
	l.must(wire.CmdErase, wire.Erase{
		Replaced: map[string]string{weights: ""}, Learned: []wire.LearnedVersion{{Model: rasch, Version: 1, DropWeights: true}},
	})
	old, _ := l.s.Read().Version(nil, rasch, 1)
	current, _ := l.s.Read().Version(nil, rasch, 2)
	if old.HasWeights() || current.Weights != weights {
		t.Errorf("the old version has %q, the one in production %q", old.Weights, current.Weights)
	}
}

// The leader may have searched before the second version was registered.
func TestErase_KeepsWeightsSharedWithUnusedVersion(t *testing.T) {
	t.Parallel()
	for level, want := range map[int]bool{featurelevel.SparedWeights - 1: false, featurelevel.SparedWeights: true} {
		l := registryAt(t, level)
		weights := strings.Repeat("a", 64)
		l.version("once", weights, asIs)
		l.submit("again", l.lifeOf(weights)...)
		token := l.place(false, on("again/evaluate/0", "a"))
		l.must(wire.CmdTaskResult, wire.TaskResult{Task: "again/evaluate/0", Token: token, Evaluation: l.found("again", weights)})
		token = l.place(false, on("again/register/0", "a"))
		l.must(wire.CmdTaskResult, wire.TaskResult{Task: "again/register/0", Token: token, Version: signedAs("another manifest", weights)})
		l.must(wire.CmdErase, wire.Erase{
			Replaced: map[string]string{weights: ""}, Learned: []wire.LearnedVersion{{Model: rasch, Version: 1, DropWeights: true}},
		})
		second, _ := l.s.Read().Version(nil, rasch, 2)
		if got := second.HasWeights(); got != want {
			t.Errorf("level %d: version 2 has weights: %t, want %t", level, got, want)
		}
	}
}
