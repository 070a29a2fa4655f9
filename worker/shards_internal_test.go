package worker

import (
	"context"
	"errors"
	"testing"

	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
)

func TestTaskShards_ShareOneCopyUntilTheLastTaskEnds(t *testing.T) {
	t.Parallel()
	var shared sharedShards
	loads := 0
	failure := errors.New("unreachable")
	newTask := func() *taskShards {
		return &taskShards{shared: &shared, load: func(context.Context, string) (*lake.ShardSet, *packed.Histories, error) {
			loads++
			if loads == 1 {
				return nil, nil, failure
			}
			histories, err := packed.Pack([]dataplane.History{{Student: "a", Skill: []int32{1}}})
			return &lake.ShardSet{}, histories, err
		}}
	}
	read := func(task *taskShards) *packed.Histories {
		t.Helper()
		_, histories, err := task.Histories(t.Context(), "set")
		if err != nil {
			t.Fatal(err)
		}
		return histories
	}
	tasks := []*taskShards{newTask(), newTask(), newTask(), newTask()}
	if _, _, err := tasks[0].Histories(t.Context(), "set"); !errors.Is(err, failure) {
		t.Fatalf("got %v, want the error of the load", err)
	}
	first := read(tasks[1])
	tasks[0].close()
	second := read(tasks[2])
	tasks[1].close()
	if third := read(tasks[3]); first != second || second != third || loads != 2 {
		t.Errorf("got %d loads, want one failed load and one shared copy", loads)
	}
	tasks[2].close()
	tasks[3].close()
	if len(shared.bySet) != 0 || read(newTask()) == first {
		t.Error("the copy has outlived its last task")
	}
}
