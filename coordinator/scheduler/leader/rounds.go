package leader

import (
	"maps"
	"sync"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

// Rounds holds the requests of tasks that are waiting for their next training round, the paces of the current
// rounds, and the members' checks of their links. They exist only in the leader's memory. Tasks repeat them, so a new
// leader soon has them.
type Rounds struct {
	added chan struct{} // receives a value after a new request; wakes the leader loop

	started time.Time // reference point for the monotonic times that Rounds.now returns

	mu     sync.Mutex // guards the fields below
	byTask map[string]placement.PendingRequest
	paces  map[[2]string]wire.Pace // the latest pace of each stage, by job and stage
	links  map[wire.TokenOf]wire.Links
}

func newRounds() *Rounds {
	return &Rounds{
		started: time.Now(),
		added:   make(chan struct{}, 1),
		byTask:  map[string]placement.PendingRequest{},
		paces:   map[[2]string]wire.Pace{},
		links:   map[wire.TokenOf]wire.Links{},
	}
}

// now returns a monotonic time in milliseconds. With the wall clock, setting the clock back by an hour would turn a
// round's 100 ms wait into an hour.
func (q *Rounds) now() int64 { return time.Since(q.started).Milliseconds() }

// Add stores a task's request, replacing its previous request. A repeated request keeps its original arrival time.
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

// pending returns the requests by task ID. It deletes stale requests, whose task has ended or has been reassigned with
// a newer token.
func (q *Rounds) pending(v *state.View) map[string]placement.PendingRequest {
	q.mu.Lock()
	defer q.mu.Unlock()
	maps.DeleteFunc(q.byTask, func(task string, r placement.PendingRequest) bool {
		k, ok := v.Task(nil, task)
		// Compare with > and not !=, because the request may have a newer token than this view of the state.
		return !ok || k.Status.Final() || k.Token > r.Token
	})
	return maps.Clone(q.byTask)
}

// AddPace stores the pace that a task has reported, unless its stage has a pace of a newer round.
func (q *Rounds) AddPace(k *wire.Task, p wire.Pace) {
	q.mu.Lock()
	defer q.mu.Unlock()
	key := [2]string{k.Job, k.Stage}
	if p.Round >= q.paces[key].Round {
		q.paces[key] = p
	}
}

// currentPaces returns the paces by job and stage. It deletes those of stages that have ended.
func (q *Rounds) currentPaces(v *state.View) map[[2]string]wire.Pace {
	q.mu.Lock()
	defer q.mu.Unlock()
	maps.DeleteFunc(q.paces, func(key [2]string, _ wire.Pace) bool {
		s, ok := v.Stage(nil, key[0], key[1])
		return !ok || s.Status.Final()
	})
	return maps.Clone(q.paces)
}

// SetLinks stores the links in a task's latest progress. A task withdraws an old check by reporting no links.
func (q *Rounds) SetLinks(k *wire.Task, l wire.Links) {
	q.mu.Lock()
	defer q.mu.Unlock()
	held := wire.TokenOf{Task: k.ID, Token: k.Token}
	if len(l) == 0 {
		delete(q.links, held)
		return
	}
	q.links[held] = l
}

// currentLinks returns the link checks by task attempt. It first deletes the checks of tasks that no longer exist or
// whose token has changed.
func (q *Rounds) currentLinks(v *state.View) map[wire.TokenOf]wire.Links {
	q.mu.Lock()
	defer q.mu.Unlock()
	maps.DeleteFunc(q.links, func(held wire.TokenOf, _ wire.Links) bool {
		k, ok := v.Task(nil, held.Task)
		return !ok || k.Token != held.Token
	})
	return maps.Clone(q.links)
}

// forgetLinks deletes all checks. A new leader calls it, because tasks may have withdrawn them under another leader.
func (q *Rounds) forgetLinks() {
	q.mu.Lock()
	defer q.mu.Unlock()
	clear(q.links)
}
