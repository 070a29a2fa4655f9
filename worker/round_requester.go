package worker

import (
	"context"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// requestEvery is the interval at which a round request is resent. The leader keeps these requests only in memory, so a
// new leader has to receive them again.
const requestEvery = 300 * time.Millisecond

// roundRequester repeatedly sends the leader a task's request to join its next training round. It runs in the
// background, and sends until the request is cleared.
type roundRequester struct {
	api interface {
		RequestRound(ctx context.Context, r wire.RoundRequest) error
	}
	token   wire.TokenOf
	changed chan struct{} // signals that the request has changed
	stop    func()        // ends the background work and waits for it

	mu      sync.Mutex         // guards the fields below
	request *wire.RoundRequest // nil if there is nothing to send
}

// startRoundRequester starts a requester for the task that token identifies. The caller must call stop.
func startRoundRequester(ctx context.Context, api Coordinator, token wire.TokenOf) *roundRequester {
	q := &roundRequester{api: api, token: token, changed: make(chan struct{}, 1)}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { q.run(ctx) })
	q.stop = func() {
		cancel()
		running.Wait()
	}
	return q
}

// set replaces the current request, or clears it if request is nil. It never blocks.
func (q *roundRequester) set(request *wire.RoundRequest) {
	if request != nil {
		copied := *request
		copied.Task = q.token.Task
		copied.Token = q.token.Token
		request = &copied
	}
	q.mu.Lock()
	q.request = request
	q.mu.Unlock()
	select {
	case q.changed <- struct{}{}:
	default:
	}
}

func (q *roundRequester) current() *wire.RoundRequest {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.request
}

// run sends the request until ctx ends.
func (q *roundRequester) run(ctx context.Context) {
	ticker := time.NewTicker(requestEvery)
	defer ticker.Stop()
	for {
		if request := q.current(); request != nil {
			call, cancel := context.WithTimeout(ctx, reportWait)
			_ = q.api.RequestRound(call, *request) // the next tick retries
			cancel()
		}
		select {
		case <-q.changed:
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}
