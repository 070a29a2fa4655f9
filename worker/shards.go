package worker

import (
	"context"
	"runtime/debug"
	"sync"

	"cohort/dataplane/lake"
	"cohort/dataplane/packed"
)

// largeSetRows is the size from which the memory of a shard set is returned to the operating system at once. The scheduler
// assumes that it is free, and an idle process would not collect it for minutes.
const largeSetRows = 5_000_000

// loadShards loads a shard set.
type loadShards func(ctx context.Context, set string) (*lake.ShardSet, *packed.Histories, error)

// sharedShards holds one copy of each shard set that a running task uses. A copy is dropped when its last task ends, so it cannot
// outlive an erasure. The zero value is ready for use.
type sharedShards struct {
	mu    sync.Mutex // guards bySet, and the field users of its values
	bySet map[string]*sharedSet
}

type sharedSet struct {
	id    string
	users int

	turn      chan struct{} // a semaphore that guards the fields below
	manifest  *lake.ShardSet
	histories *packed.Histories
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
	s.bySet[id].users++
	return s.bySet[id]
}

// release reports whether it has dropped a large set.
func (s *sharedShards) release(set *sharedSet) (droppedLarge bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	set.users--
	if set.users > 0 {
		return false
	}
	delete(s.bySet, set.id)
	rows := set.histories.TotalRows()
	set.histories = nil
	return rows >= largeSetRows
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

// close releases the sets that the task has used.
func (t *taskShards) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, set := range t.used {
		if t.shared.release(set) {
			debug.FreeOSMemory()
		}
	}
	t.used = nil
}
