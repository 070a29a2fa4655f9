package gateway

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"sync"
	"time"

	"cohort/dataplane/support/sleep"
)

// Times of the look after replicas that do not answer.
const (
	pingTime      = 300 * time.Millisecond // for a replica to answer the leader
	pingInterval  = 100 * time.Millisecond // between two tries
	silentPings   = 3                      // so many in a row make a replica unreachable, where its address takes connections
	suspectMargin = 200 * time.Millisecond // a gateway names the same replica no more often
)

// suspects are replicas that did not answer a request. Each gateway tells the leader of them, which
// tries them itself before it believes that they are gone: a gateway may be cut off. Leases of
// workers, which decide in any case, last for seconds.
type suspects struct {
	named chan string   // addresses that wait to be looked after
	found chan struct{} // has a value when another replica is unreachable

	mu          sync.Mutex           // guards below
	last        map[string]time.Time // when an address was named last
	tried       map[string]bool      // on the leader: replicas that are being tried
	unreachable map[string]bool      // of these, those that do not answer
}

// mostSuspects is how many addresses may wait. One that finds no room is named again soon.
const mostSuspects = 64

func newSuspects() *suspects {
	return &suspects{
		named: make(chan string, mostSuspects), found: make(chan struct{}, 1),
		last: map[string]time.Time{}, tried: map[string]bool{}, unreachable: map[string]bool{},
	}
}

// add names a replica that did not answer.
func (s *suspects) add(addr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if now.Sub(s.last[addr]) < suspectMargin {
		return
	}
	maps.DeleteFunc(s.last, func(_ string, at time.Time) bool { return now.Sub(at) > time.Minute })
	s.last[addr] = now
	select {
	case s.named <- addr:
	default:
	}
}

// begin reports whether nobody tries the replica yet. The caller does so then, and calls end.
func (s *suspects) begin(addr string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	first := !s.tried[addr]
	s.tried[addr] = true
	return first
}

func (s *suspects) end(addr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.tried, addr)
	delete(s.unreachable, addr)
}

// markUnreachable notes that a replica does not answer.
func (s *suspects) markUnreachable(addr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unreachable[addr] {
		return
	}
	s.unreachable[addr] = true
	select {
	case s.found <- struct{}{}:
	default:
	}
}

// Unreachable returns the addresses of replicas that do not answer this node, which leads.
func (g *Gateway) Unreachable() map[string]bool {
	g.suspects.mu.Lock()
	defer g.suspects.mu.Unlock()
	return maps.Clone(g.suspects.unreachable)
}

// FoundUnreachable returns a channel that gets a value when there is another one in Unreachable.
func (g *Gateway) FoundUnreachable() <-chan struct{} { return g.suspects.found }

// followSuspects tries the replicas that are named, or tells the leader of them, until ctx ends.
func (g *Gateway) followSuspects(ctx context.Context) {
	var tries sync.WaitGroup
	defer tries.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case addr := <-g.suspects.named:
			if _, leads := g.Serving(); !leads { //nolint:contextcheck // its context is not needed
				tries.Go(func() { g.sendReport(ctx, addr) })
			} else if g.suspects.begin(addr) {
				tries.Go(func() { g.tryUntilAnswer(ctx, addr) })
			}
		}
	}
}

// tryUntilAnswer tries a replica until it answers, is no longer deployed, or this node does not lead
// any more.
func (g *Gateway) tryUntilAnswer(ctx context.Context, addr string) {
	defer g.suspects.end(addr)
	for silent := 0; g.table.Load().hasAddr(addr); {
		if _, leads := g.Serving(); !leads { //nolint:contextcheck // its context is not needed
			return
		}
		err := g.ping(ctx, addr)
		if err == nil || ctx.Err() != nil {
			return
		}
		if silent++; silent >= silentPings || !errors.Is(err, context.DeadlineExceeded) {
			g.suspects.markUnreachable(addr)
		}
		if !sleep.For(ctx, pingInterval) {
			return
		}
	}
}

// ping returns an error unless a replica answers.
func (g *Gateway) ping(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, pingTime)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/ping", nil)
	if err != nil {
		return err
	}
	reply, err := g.transport.RoundTrip(req)
	if err != nil {
		return err
	}
	return reply.Body.Close()
}
