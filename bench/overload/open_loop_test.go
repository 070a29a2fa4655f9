package overload

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"cohort/dataplane/support/sleep"
)

const (
	maxDials = 64 // concurrent dials per coordinator; more handshakes would saturate the generator's own CPU

	// A retrying client behaves like the Python client.
	retryAfter = time.Second     // the value of the header Retry-After
	patience   = 5 * time.Second // a rejection after this time is final
)

// pool holds the connections to one coordinator. As in http.Transport, a request that finds no idle connection starts
// to dial, and then uses whichever connection becomes available first.
type pool struct {
	addr                 string
	waiting              chan request // has room for all requests of the phase
	open, idle, dialling atomic.Int64
}

// openLoop is one phase of requests at a fixed rate.
type openLoop struct {
	*generator
	outcomes    *outcomes
	connections sync.WaitGroup

	mu     sync.Mutex // guards isOver, and orders the sends to the pools before their closing
	isOver bool
}

// runOpenLoop sends new requests at a fixed rate, regardless of the responses. With -retries, rejected requests add to
// that rate.
func (g *generator) runOpenLoop(ctx context.Context, rate float64, d time.Duration) *outcomes {
	total := int(rate * d.Seconds())
	pools := make([]*pool, len(g.addrs))
	for k, addr := range g.addrs {
		pools[k] = &pool{addr: addr, waiting: make(chan request, total)}
	}
	start := time.Now()
	l := &openLoop{generator: g, outcomes: &outcomes{end: start.Add(d)}}
	for k := range total {
		due := start.Add(time.Duration(float64(k) / rate * float64(time.Second)))
		if wait := time.Until(due); wait > 0 {
			sleep.For(ctx, wait)
		}
		l.enqueue(ctx, pools[k%len(pools)], g.newRequest(due))
	}
	l.mu.Lock()
	l.isOver = true
	l.mu.Unlock()
	for _, p := range pools {
		close(p.waiting)
	}
	l.connections.Wait()
	for _, p := range pools {
		l.outcomes.unsent += len(p.waiting)
	}
	return l.outcomes
}

// enqueue lets a request wait for a connection, unless the phase is over.
func (l *openLoop) enqueue(ctx context.Context, p *pool, r request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isOver {
		return
	}
	hasIdleConnection := p.idle.Load() > int64(len(p.waiting))
	mayDial := p.open.Load() < *maxConnections && p.dialling.Load() < maxDials
	if !hasIdleConnection && mayDial {
		p.dialling.Add(1)
		p.open.Add(1)
		l.outcomes.dialled.Add(1)
		l.connections.Go(func() { l.serve(ctx, p) })
	}
	p.waiting <- r
}

// serve opens a connection, and sends the pool's requests until the connection fails or the phase ends.
func (l *openLoop) serve(ctx context.Context, p *pool) {
	defer p.open.Add(-1)
	c, err := l.dial(ctx, p.addr)
	p.dialling.Add(-1)
	if err != nil {
		return // the request takes another connection, or gets none
	}
	defer c.Close() //nolint:errcheck // all responses are read
	for {
		p.idle.Add(1)
		r, ok := <-p.waiting
		p.idle.Add(-1)
		if !ok {
			return
		}
		if time.Since(r.due) >= *poolTimeout {
			l.outcomes.addUnsent()
			continue
		}
		status, reusable := l.send(c, r, l.outcomes)
		if status == http.StatusTooManyRequests && *retries {
			l.scheduleRetry(ctx, p, r)
		}
		if !reusable {
			return
		}
	}
}

// scheduleRetry sends a rejected request again after Retry-After plus jitter, as the manual advises.
func (l *openLoop) scheduleRetry(ctx context.Context, p *pool, r request) {
	elapsed := time.Since(r.first)
	if elapsed > patience {
		return
	}
	delay := max(retryAfter, elapsed/2)
	delay += rand.N(delay) //nolint:gosec // jitter is not a secret
	r.due = time.Now().Add(delay)
	time.AfterFunc(delay, func() { l.enqueue(ctx, p, r) })
}
