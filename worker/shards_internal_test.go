package worker

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
)

func TestTaskShards_ShareOneCopy(t *testing.T) {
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
	tasks[2].derived("set").Store("corpus")
	if got := tasks[3].derived("set").Load(); got != "corpus" {
		t.Errorf("derived value = %v, want the value that another task has stored", got)
	}
	shared.dropIdle("")
	tasks[2].close()
	if again := read(tasks[3]); again != first {
		t.Error("a copy was dropped while tasks used it")
	}
	tasks[3].close()
	shared.dropIdle("")
}

// useShardSet runs a task that reads a shard set, and reports whether the task had to load the set.
func useShardSet(t *testing.T, shared *sharedShards, id string) (hasLoaded bool) {
	t.Helper()
	task := &taskShards{shared: shared, load: func(context.Context, string) (*lake.ShardSet, *packed.Histories, error) {
		hasLoaded = true
		return &lake.ShardSet{}, nil, nil
	}}
	defer task.close()
	if _, _, err := task.Histories(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	return hasLoaded
}

func TestSharedShards_KeepAnIdleSetBriefly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var shared sharedShards
		useShardSet(t, &shared, "set")
		for range 3 {
			delay(idleSetTime - time.Millisecond)
			if useShardSet(t, &shared, "set") {
				t.Error("a task has loaded the set that the previous task had just used")
			}
		}
		delay(idleSetTime + time.Millisecond)
		if !useShardSet(t, &shared, "set") {
			t.Errorf("an idle set was kept for longer than %v", idleSetTime)
		}
	})
}

func TestSharedShards_KeepASetThatIsUsedAgain(t *testing.T) {
	t.Parallel()
	var shared sharedShards
	useShardSet(t, &shared, "set")
	used := shared.acquire("set")
	shared.dropIdle("")
	if useShardSet(t, &shared, "set") {
		t.Error("a set that had been idle was dropped while a task used it")
	}
	shared.release(used)
	shared.dropIdle("")
}

func TestNode_DropsIdleShardSets(t *testing.T) {
	runTask := func(t *testing.T, n *Node, shards string) {
		t.Helper()
		ctx, cancel := context.WithCancel(t.Context())
		cancel() // the task ends before it does any work
		a := wire.Assignment{Stage: wire.Stage{Inputs: map[string]string{"shards": shards}}}
		n.runTask(ctx, ctx, &runningTask{a: a})
	}
	for name, tc := range map[string]struct {
		event       func(t *testing.T, n *Node)
		wantDropped bool
	}{
		"a task with the same set": {event: func(t *testing.T, n *Node) { runTask(t, n, "set") }},
		"a task with another set":  {event: func(t *testing.T, n *Node) { runTask(t, n, "other") }, wantDropped: true},
		"a task without a set":     {event: func(t *testing.T, n *Node) { runTask(t, n, "") }, wantDropped: true},
		"an erasure":               {event: func(t *testing.T, n *Node) { n.followErasure(t.Context(), 3, nil) }, wantDropped: true},
	} {
		t.Run(name, func(t *testing.T) {
			inSimulatedTime(t, func(t *testing.T, c *cluster) {
				n := startNode(t, c)
				defer closeNode(t, c, n)
				if err := n.Ready(t.Context()); err != nil {
					t.Fatal(err)
				}
				useShardSet(t, &n.shards, "set")
				tc.event(t, n)
				synctest.Wait()
				if got := useShardSet(t, &n.shards, "set"); got != tc.wantDropped {
					t.Errorf("dropped = %t, want %t", got, tc.wantDropped)
				}
			})
		})
	}
}
