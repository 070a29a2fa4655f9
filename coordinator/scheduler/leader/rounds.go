package leader

import (
	"maps"
	"sync"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

// Rounds holds the requests of tasks that wait for their next training round. They exist
// only in the leader's memory: tasks repeat their requests, so a new leader soon has them.
type Rounds struct {
	added chan struct{} // receives a value after a new request; wakes the leader loop

	started time.Time // see now

	mu     sync.Mutex // guards below
	byTask map[string]placement.PendingRequest
}

func newRounds() *Rounds {
	return &Rounds{started: time.Now(), added: make(chan struct{}, 1), byTask: map[string]placement.PendingRequest{}}
}

// now returns the time in milliseconds since some moment. It does not jump with the machine's clock: a
// round that waits for 100 ms would wait for an hour if that was set back by an hour.
func (q *Rounds) now() int64 { return time.Since(q.started).Milliseconds() }

// Add stores a task's request in place of its last one. A repeated request keeps the time at which
// it first came.
func (q *Rounds) Add(r wire.RoundRequest) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if old, ok := q.byTask[r.Task]; ok && old.Token == r.Token && old.Round == r.Round {
		return
	}
	q.byTask[r.Task] = placement.PendingRequest{RoundRequest: r, At: q.now()}
	select {
	case q.added <- struct{}{}:
	default:
	}
}

// pending returns the requests by task, and deletes those that are out of date: the task has ended
// or was assigned again since, under a newer token.
func (q *Rounds) pending(v *state.View) map[string]placement.PendingRequest {
	q.mu.Lock()
	defer q.mu.Unlock()
	maps.DeleteFunc(q.byTask, func(task string, r placement.PendingRequest) bool {
		k, ok := v.Task(nil, task)
		return !ok || k.Status.Final() || k.Token > r.Token // the view may be older than the request
	})
	return maps.Clone(q.byTask)
}
