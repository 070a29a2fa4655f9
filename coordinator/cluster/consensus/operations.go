package consensus

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// closeWait bounds how long Close waits for operations that raft has not answered yet. It answers them
// all within the leader's lease, unless the disk hangs.
const closeWait = 10 * time.Second

// operations counts the goroutines that wait for raft. Raft never answers what is still queued when
// it shuts down, so Close first waits until nothing is: such a goroutine would never end.
type operations struct {
	mu     sync.Mutex // guards below
	open   int
	closed bool
	idle   chan struct{} // closed once closed is set and open is 0

	interrupted chan struct{} // closed and replaced by interrupt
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

// interrupt releases the callers that wait for Raft. Their operations continue.
func (o *operations) interrupt() {
	o.mu.Lock()
	defer o.mu.Unlock()
	close(o.interrupted)
	o.interrupted = make(chan struct{})
}

// begin returns a channel that receives the result of a future, or false after close. The future is
// made by start.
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
	if o.open--; o.open == 0 && o.closed {
		close(o.idle)
	}
}

// close lets no further operation begin, and waits for closeWait at most until all have ended.
func (o *operations) close() {
	o.mu.Lock()
	if !o.closed {
		if o.closed = true; o.open == 0 {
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
