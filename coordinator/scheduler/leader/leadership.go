package leader

import (
	"context"
	"sync"

	"cohort/coordinator/cluster/consensus"
)

// Leadership tracks whether this node serves as the leader. It does so from when everything that
// earlier leaders committed is applied to its state, until it loses the leadership.
type Leadership struct {
	consensus *consensus.Node

	mu   sync.Mutex      // guards below
	next chan struct{}   // closed when this node begins to lead; nil: nobody waits
	ctx  context.Context //nolint:containedctx // ends with the leadership; nil: this node does not lead
	end  context.CancelCauseFunc
	term uint64 // Raft's term of the leadership
}

// Leads reports whether this node serves as the leader.
func (l *Leadership) Leads() bool {
	_, leads := l.Serving()
	return leads
}

// Serving returns a context that ends with this node's leadership, and true; or nil and false
// if it does not lead.
func (l *Leadership) Serving() (context.Context, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx == nil || l.ctx.Err() != nil || !l.consensus.IsLeader() || l.consensus.Term() != l.term {
		return nil, false
	}
	return l.ctx, true
}

// begin reports whether this node leads, and whether it has become the leader since the last
// call. That is also so if the leadership was lost and won back in between: Raft's term differs
// then. It blocks until the state is up to date.
func (l *Leadership) begin(ctx context.Context) (leads, isNew bool) {
	if _, leads = l.Serving(); leads {
		return true, false
	}
	l.stop()
	if !l.consensus.IsLeader() {
		return false, false
	}
	term := l.consensus.Term()
	if l.consensus.Barrier(ctx) != nil {
		return false, false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.term = term
	l.ctx, l.end = context.WithCancelCause(ctx)
	if l.next != nil {
		close(l.next)
		l.next = nil
	}
	return true, true
}

// awaitNext returns a channel that is closed when this node begins to lead.
func (l *Leadership) awaitNext() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.next == nil {
		l.next = make(chan struct{})
	}
	return l.next
}

// Run calls work whenever this node leads, until ctx ends. The context of work ends with the leadership; work is not
// called again before that, even if it returns earlier.
func (l *Leadership) Run(ctx context.Context, work func(ctx context.Context)) {
	for ctx.Err() == nil {
		next := l.awaitNext()                     // before the question whether it leads, so that no beginning is missed
		if leading, leads := l.Serving(); leads { //nolint:contextcheck // ends with ctx, too
			work(leading) //nolint:contextcheck // as above
			<-leading.Done()
			continue
		}
		select {
		case <-next:
		case <-ctx.Done():
		}
	}
}

// stop cancels everything that runs only while this node leads.
func (l *Leadership) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.end != nil {
		l.end(consensus.ErrNotLeader)
		l.ctx, l.end = nil, nil
	}
}
