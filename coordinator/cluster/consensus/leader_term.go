package consensus

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"
)

// leaderTerm holds a context for the time in which one member leads, as far as this member
// knows. Whenever raft reports another leader, or none, the context is cancelled and replaced.
type leaderTerm struct {
	raft     *raft.Raft
	observer *raft.Observer
	changes  chan raft.Observation // holds one: further changes may be dropped while it waits
	done     chan struct{}         // closed when the goroutine that reads changes has ended
	once     sync.Once

	mu  sync.Mutex      // guards below
	ctx context.Context //nolint:containedctx // ends with the term
	end context.CancelFunc
}

// watchLeaderTerm starts to observe who leads. The caller must call close.
func watchLeaderTerm(r *raft.Raft) *leaderTerm {
	w := &leaderTerm{raft: r, changes: make(chan raft.Observation, 1), done: make(chan struct{})}
	w.ctx, w.end = context.WithCancel(context.Background())
	w.observer = raft.NewObserver(w.changes, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	r.RegisterObserver(w.observer)
	go func() { // ends with close
		defer close(w.done)
		for range w.changes {
			w.replaceContext()
		}
	}()
	return w
}

func (w *leaderTerm) replaceContext() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.end()
	w.ctx, w.end = context.WithCancel(context.Background())
}

func (w *leaderTerm) close() {
	w.once.Do(func() {
		w.raft.DeregisterObserver(w.observer)
		close(w.changes)
		<-w.done
		w.end()
	})
}

// LeaderTerm returns a context that ends as soon as the current leader, as far as this member
// knows, is replaced or lost. A request that was forwarded to that leader should be given up
// then, since it may never be answered.
func (n *Node) LeaderTerm() context.Context {
	n.leaderTerm.mu.Lock()
	defer n.leaderTerm.mu.Unlock()
	return n.leaderTerm.ctx
}
