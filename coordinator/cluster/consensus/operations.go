package consensus

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// closeWait bounds how long Close waits for pending Raft operations. Raft completes them all within the leader lease,
// unless the disk hangs.
const closeWait = 10 * time.Second

// operations counts the goroutines that are waiting for Raft. Raft never completes operations that are still queued
// when it shuts down, so their goroutines would leak. Close therefore waits for them first.
type operations struct {
	mu     sync.Mutex // guards the fields below
	open   int
	closed bool
	idle   chan struct{} // closed when close has been called and no operation is pending

	interrupted chan struct{} // each call of interrupt closes this channel and creates a new one
}

func newOperations() *operations {
	return &operations{idle: make(chan struct{}), interrupted: make(chan struct{})}
}

// interruption returns a channel that the next call of interrupt closes.
func (o *operations) interruption() <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.interrupted
}

// interrupt releases the callers that are waiting for Raft. The operations themselves continue.
func (o *operations) interrupt() {
	o.mu.Lock()
	defer o.mu.Unlock()
	close(o.interrupted)
	o.interrupted = make(chan struct{})
}

// begin calls start in a new goroutine and returns a channel that receives the future's result. After close, ok is
// false and start is not called.
func (o *operations) begin(start func() raft.Future) (done <-chan error, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.closed {
		return nil, false
	}
	o.open++
	result := make(chan error, 1)
	go func() {
		result <- start().Error()
		o.end()
	}()
	return result, true
}

func (o *operations) end() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open--
	if o.open == 0 && o.closed {
		close(o.idle)
	}
}

// close rejects new operations and waits up to closeWait for the pending operations to finish.
func (o *operations) close() {
	o.mu.Lock()
	if !o.closed {
		o.closed = true
		if o.open == 0 {
			close(o.idle)
		}
	}
	o.mu.Unlock()
	timer := time.NewTimer(closeWait)
	defer timer.Stop()
	select {
	case <-o.idle:
	case <-timer.C:
	}
}
