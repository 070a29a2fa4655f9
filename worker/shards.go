package worker

import (
	"context"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
)

// largeSetRows is the size from which the memory of a shard set is returned to the operating system at once. The scheduler
// assumes that it is free, and an idle process would not collect it for minutes.
const largeSetRows = 5_000_000

// loadShards loads a shard set.
type loadShards func(ctx context.Context, set string) (*lake.ShardSet, *packed.Histories, error)

// idleSetTime is how long a worker keeps a shard set after its last task. A job's next stage, trial or fold usually starts within
// milliseconds, and reads the same set.
const idleSetTime = 3 * time.Second

// sharedShards holds one copy of each shard set that a task uses. An idle copy is dropped after idleSetTime, or earlier by dropIdle.
// The zero value is ready for use.
type sharedShards struct {
	mu    sync.Mutex // guards bySet, and the fields users and expiry of its values
	bySet map[string]*sharedSet
}

type sharedSet struct {
	id     string
	users  int
	expiry *time.Timer // drops the set while it has no users; nil before its first release

	turn      chan struct{} // a semaphore that guards the fields below
	manifest  *lake.ShardSet
	histories *packed.Histories

	derived atomic.Value // see task.Env.Derived
}

func (s *sharedShards) acquire(id string) *sharedSet {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bySet == nil {
		s.bySet = map[string]*sharedSet{}
	}
	if s.bySet[id] == nil {
		s.bySet[id] = &sharedSet{id: id, turn: make(chan struct{}, 1)}
	}
	set := s.bySet[id]
	set.users++
	if set.expiry != nil {
		set.expiry.Stop()
	}
	return set
}

func (s *sharedShards) release(set *sharedSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	set.users--
	if set.users == 0 {
		expired := set.id // the timer must not keep the set's memory alive
		set.expiry = time.AfterFunc(idleSetTime, func() {
			s.dropIdleIf(func(id string) bool { return id == expired })
		})
	}
}

// dropIdle drops the sets that no task uses, except for the set with the ID needed.
func (s *sharedShards) dropIdle(needed string) {
	s.dropIdleIf(func(id string) bool { return id != needed })
}

func (s *sharedShards) dropIdleIf(isUnwanted func(id string) bool) {
	rows := 0
	s.mu.Lock()
	for id, set := range s.bySet {
		if set.users == 0 && isUnwanted(id) {
			rows += set.histories.TotalRows()
			set.expiry.Stop()
			delete(s.bySet, id)
		}
	}
	s.mu.Unlock()
	if rows >= largeSetRows {
		debug.FreeOSMemory()
	}
}

// get loads the set, unless another task has done so. If a task's load fails, the next task tries with its own context.
func (s *sharedSet) get(ctx context.Context, load loadShards) (_ *lake.ShardSet, _ *packed.Histories, err error) {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return nil, nil, context.Cause(ctx)
	}
	if s.manifest == nil {
		s.manifest, s.histories, err = load(ctx, s.id)
	}
	return s.manifest, s.histories, err
}

// taskShards implements task.Shards for one task.
type taskShards struct {
	shared *sharedShards
	load   loadShards

	mu   sync.Mutex // guards used
	used []*sharedSet
}

// Histories implements task.Shards.
func (t *taskShards) Histories(ctx context.Context, id string) (*lake.ShardSet, *packed.Histories, error) {
	set := t.shared.acquire(id)
	t.mu.Lock()
	t.used = append(t.used, set)
	t.mu.Unlock()
	return set.get(ctx, t.load)
}

// derived implements task.Env.Derived.
func (t *taskShards) derived(id string) *atomic.Value {
	t.mu.Lock()
	defer t.mu.Unlock()
	k := slices.IndexFunc(t.used, func(set *sharedSet) bool { return set.id == id })
	return &t.used[k].derived
}

// close releases the sets that the task has used.
func (t *taskShards) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, set := range t.used {
		t.shared.release(set)
	}
	t.used = nil
}
