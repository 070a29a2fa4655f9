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

// Timing of the probes of unresponsive replicas.
const (
	pingTime      = 300 * time.Millisecond // timeout for one probe
	pingInterval  = 100 * time.Millisecond // pause between two probes
	silentPings   = 3                      // a replica is unreachable after this many consecutive timeouts, or after one error of another kind
	suspectMargin = 200 * time.Millisecond // minimum time between two reports of the same replica by one gateway
)

// suspects tracks the replicas that failed to respond to a request. Each gateway reports them to the leader. The leader
// probes a replica before it declares it unreachable, because the reporting gateway may be the one that is partitioned.
// Worker leases detect failures too, but take seconds to expire.
type suspects struct {
	queue chan string   // addresses that wait to be probed or reported
	found chan struct{} // signalled when a replica becomes unreachable

	mu          sync.Mutex           // guards the fields below
	lastAdded   map[string]time.Time // when each address was last added
	probing     map[string]bool      // replicas that the leader is probing
	unreachable map[string]bool      // probed replicas that do not respond
}

// maxSuspects is the capacity of the queue of addresses. If the queue is full, the address is dropped until the next
// failure.
const maxSuspects = 64

func newSuspects() *suspects {
	return &suspects{
		queue:       make(chan string, maxSuspects),
		found:       make(chan struct{}, 1),
		lastAdded:   map[string]time.Time{},
		probing:     map[string]bool{},
		unreachable: map[string]bool{},
	}
}

// add queues a replica that did not respond. It does nothing if the replica was added less than suspectMargin ago, and
// drops the address if the queue is full.
func (s *suspects) add(addr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if now.Sub(s.lastAdded[addr]) < suspectMargin {
		return
	}
	// Remove old entries, so that the map does not grow without limit.
	maps.DeleteFunc(s.lastAdded, func(_ string, at time.Time) bool { return now.Sub(at) > time.Minute })
	s.lastAdded[addr] = now
	select {
	case s.queue <- addr:
	default:
	}
}

// beginProbe marks a replica as being probed. It returns false if the replica is already being probed. Otherwise the caller
// must call s.endProbe.
func (s *suspects) beginProbe(addr string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	first := !s.probing[addr]
	s.probing[addr] = true
	return first
}

// endProbe ends the probe that beginProbe started. The replica no longer counts as unreachable.
func (s *suspects) endProbe(addr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.probing, addr)
	delete(s.unreachable, addr)
}

// markUnreachable records that a replica does not respond to probes. The first call for a probe also signals s.found.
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

// Unreachable returns the addresses of the replicas that fail this node's probes. Only the leader sends probes.
func (g *Gateway) Unreachable() map[string]bool {
	g.suspects.mu.Lock()
	defer g.suspects.mu.Unlock()
	return maps.Clone(g.suspects.unreachable)
}

// Probe starts to check whether a replica responds, although no request to it has failed.
func (g *Gateway) Probe(addr string) {
	if g.currentTable().hasAddr(addr) { // this also updates the table, in which the probe must find the replica
		g.suspects.add(addr)
	}
}

// Probing returns the addresses of the replicas that have not responded to this node's probes yet.
func (g *Gateway) Probing() map[string]bool {
	g.suspects.mu.Lock()
	defer g.suspects.mu.Unlock()
	return maps.Clone(g.suspects.probing)
}

// FoundUnreachable returns a channel that receives a value when a replica is added to Unreachable.
func (g *Gateway) FoundUnreachable() <-chan struct{} { return g.suspects.found }

// followSuspects handles the queued replicas until ctx ends. The leader probes them, and a follower reports them to the
// leader.
func (g *Gateway) followSuspects(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case addr := <-g.suspects.queue:
			_, isLeader := g.Serving() //nolint:contextcheck // the leadership context is not needed
			if !isLeader {
				running.Go(func() { g.sendReport(ctx, addr) })
				continue
			}
			isFirstProbe := g.suspects.beginProbe(addr)
			if isFirstProbe {
				running.Go(func() { g.probeUntilResponse(ctx, addr) })
			}
		}
	}
}

// probeUntilResponse probes a replica until it responds or is no longer deployed, or until this node loses the
// leadership. It marks the replica as unreachable after silentPings timeouts, or after one error of another kind.
func (g *Gateway) probeUntilResponse(ctx context.Context, addr string) {
	defer g.suspects.endProbe(addr)
	failures := 0
	for g.table.Load().hasAddr(addr) {
		if _, isLeader := g.Serving(); !isLeader { //nolint:contextcheck // the leadership context is not needed
			return
		}
		err := g.ping(ctx, addr)
		if err == nil || ctx.Err() != nil {
			return
		}
		failures++
		if failures >= silentPings || !errors.Is(err, context.DeadlineExceeded) {
			g.suspects.markUnreachable(addr)
		}
		if !sleep.For(ctx, pingInterval) {
			return
		}
	}
}

// ping returns an error if a replica does not respond within pingTime.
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
