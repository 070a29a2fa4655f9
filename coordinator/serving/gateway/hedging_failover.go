package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime/debug"
	"strconv"
	"sync"
	"time"

	"cohort/coordinator/service/admission"
)

// replicaSearch sends one request to one replica after another until a replica responds. It moves on when a replica
// fails (failover) or is slow (hedging). It is not safe for concurrent use.
type replicaSearch struct {
	g          *Gateway
	name       string        // model name
	batch      bool          // disables hedging and live statistics; see batchSize
	retryLimit time.Duration // how long to retry if no replica is reachable; if replicas are only busy, the limit is retryTime
	hedgeDelay time.Duration // hedging delay: if a replica is silent for this long, the request is also sent to the next replica
	// candidates returns the currently eligible replicas, best first.
	candidates func() []*replica
	// prepare returns the function that sends the request to a replica. The time spent in prepare does not count
	// towards the replica's latency. The returned function may run concurrently with the functions for other
	// replicas, and must return promptly when its context ends.
	prepare func(ctx context.Context, r *replica) (sendRequest, error)

	started        time.Time
	tried          map[*replica]bool // replicas that were tried in this round
	inFlight       map[*replica]bool // replicas with a request in flight
	results        chan sendResult
	done           chan struct{} // closed when the search stops receiving from results
	lastErr        error         // error of the most recently tried replica
	final          *finalError   // an error that ends the search
	failedVersions map[int]bool  // versions for which a failure has been counted
}

// sendRequest sends a request to one replica and returns its response.
type sendRequest func(ctx context.Context) (*replicaResponse, error)

// sendResult is the outcome of a request to one replica.
type sendResult struct {
	from  *replica
	start time.Time
	reply *replicaResponse
	err   error
}

// errBusy means that a replica responded with status 503, because it is overloaded.
var errBusy = errors.New("the replicas are busy")

// run tries one replica after another until a replica responds with a status other than 503 (busy). If a replica is
// silent for s.hedgeDelay, its request stays in flight and is also sent to the next replica. The first response wins, so the
// request must be idempotent.
//
// If all replicas fail, run pauses and starts another round. It also waits if the model has just lost its last replica,
// because a replacement starts soon. When the time is up, it returns the error of the last replica.
//
// The first request runs on the caller's goroutine, because it almost always succeeds, and a goroutine switch is
// expensive. If that request is slow, a timer continues the search on another goroutine.
func (s *replicaSearch) run(ctx context.Context) (reply *replicaResponse, from *replica, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	s.started = time.Now()
	s.failedVersions = map[int]bool{}
	s.tried = map[*replica]bool{}
	s.inFlight = map[*replica]bool{}
	s.results = make(chan sendResult, 1)
	s.done = make(chan struct{})
	r := s.nextReplica()
	if r == nil {
		defer close(s.done)
		return s.search(ctx)
	}
	send, start := s.prepareSend(ctx, r)
	if send == nil {
		return nil, nil, s.final
	}
	var panicked any
	finish := func(delay time.Duration) {
		defer cancel() // ends the first request if another replica has responded
		defer close(s.done)
		if result := s.awaitReplica(ctx, r, start, delay); result != nil {
			reply, from, err = s.finishWith(result)
		} else if err = s.fatalError(ctx); err == nil {
			reply, from, err = s.search(ctx)
		}
	}
	var hedging sync.WaitGroup
	hedging.Add(1)
	slow := time.AfterFunc(s.hedgeDelay, func() {
		defer hedging.Done()
		defer func() { // only the caller's goroutine is protected from panics
			if value := recover(); value != nil {
				panicked = fmt.Sprintf("%v\n%s", value, debug.Stack())
			}
		}()
		finish(0)
	})
	defer slow.Stop()
	send()
	if slow.Stop() {
		finish(s.hedgeDelay)
		return reply, from, err
	}
	hedging.Wait()
	if panicked != nil {
		panic(panicked)
	}
	return reply, from, err
}

// search continues the current round, and starts further rounds until the search ends.
func (s *replicaSearch) search(ctx context.Context) (*replicaResponse, *replica, error) {
	for ; ; clear(s.tried) {
		for r := s.nextReplica(); r != nil; r = s.nextReplica() {
			if result := s.tryReplica(ctx, r); result != nil {
				return s.finishWith(result)
			}
			if err := s.fatalError(ctx); err != nil {
				return nil, nil, err
			}
		}
		if len(s.tried) == 0 && len(s.inFlight) == 0 && s.lastErr == nil && !s.g.justLostLastReplica(s.name, s.retryLimit) {
			return nil, nil, errNoReplica
		}
		if len(s.inFlight) == 0 && s.isTimeOver() {
			for _, r := range s.candidates() {
				s.markFailed(r.version)
			}
			return nil, nil, cmp.Or(s.lastErr, errNoReplica)
		}
		if !errors.Is(s.lastErr, errBusy) {
			admission.Park(ctx) // requests for other models must not queue behind this failover
		}
		if result := s.await(ctx, nil, retryPause); result != nil {
			return s.finishWith(result)
		}
		if err := s.fatalError(ctx); err != nil {
			return nil, nil, err
		}
	}
}

// finishWith ends the search with a replica's response. If the request is still in flight on a replica of another version,
// it counts as failed for that version, because without hedging the client would have had no response.
func (s *replicaSearch) finishWith(result *sendResult) (*replicaResponse, *replica, error) {
	for r := range s.inFlight {
		if r.version != result.from.version {
			s.countFailure(r.version)
		}
	}
	return result.reply, result.from, nil
}

// fatalError returns the error that must end the search immediately, or nil.
func (s *replicaSearch) fatalError(ctx context.Context) error {
	if s.final != nil {
		return s.final
	}
	return context.Cause(ctx)
}

// isTimeOver reports whether the time limit for retries has passed.
func (s *replicaSearch) isTimeOver() bool {
	limit := s.retryLimit
	if errors.Is(s.lastErr, errBusy) {
		limit = retryTime
	}
	return time.Since(s.started) > limit
}

// justLostLastReplica reports whether a model lost its last replica less than the given duration ago.
func (g *Gateway) justLostLastReplica(name string, within time.Duration) bool {
	m := g.table.Load().models[name]
	return m != nil && time.Since(m.lostAt) < within
}

// nextReplica returns the best replica that may be tried now, or nil if there is none.
func (s *replicaSearch) nextReplica() *replica {
	now := time.Now().UnixNano()
	for _, r := range s.candidates() {
		switch {
		case s.tried[r] || s.inFlight[r]:
		case r.isDown(now):
			s.lastErr = cmp.Or(s.lastErr, errBroken)
		default:
			return r
		}
	}
	return nil
}

// finalError is an error that a retry on another replica cannot fix, such as an internal error of this gateway or an
// oversized response. It does not count as a failure of the replica.
type finalError struct{ error }

func (e *finalError) Unwrap() error { return e.error }

// tryReplica sends the request to a replica and returns the first response, which may come from a replica that was
// tried earlier. It returns nil if the replica fails or stays silent for the hedging delay.
func (s *replicaSearch) tryReplica(ctx context.Context, r *replica) *sendResult {
	send, start := s.prepareSend(ctx, r)
	if send == nil {
		return nil
	}
	go send()
	return s.awaitReplica(ctx, r, start, s.hedgeDelay)
}

var errPanicked = errors.New("the request to a replica panicked")

// prepareSend prepares the request to a replica. It returns a function that sends the request and passes the result to
// s.results. The function is nil after a final error.
func (s *replicaSearch) prepareSend(ctx context.Context, r *replica) (send func(), start time.Time) {
	s.tried[r] = true
	request, err := s.prepare(ctx, r)
	if err != nil {
		s.giveUp(ctx, &finalError{err})
		return nil, start
	}
	s.inFlight[r] = true
	start = time.Now()
	return func() {
		result := sendResult{from: r, start: start, err: &finalError{errPanicked}}
		defer func() { // also after a panic, so that a search on another goroutine ends
			select {
			case s.results <- result:
			case <-s.done:
			}
		}()
		result.reply, result.err = request(ctx)
	}, start
}

// awaitReplica waits for the request that was sent to r at the given time. Its result is that of tryReplica. delay is
// the remainder of the hedging delay.
func (s *replicaSearch) awaitReplica(ctx context.Context, r *replica, start time.Time, delay time.Duration) *sendResult {
	for ; ; delay = s.hedgeDelay {
		result := s.await(ctx, r, delay)
		if result != nil || s.final != nil || !s.inFlight[r] {
			return result
		}
		if !s.batch && ctx.Err() == nil && r.lastResponse.Load() < start.UnixNano() {
			s.g.recordLatency(s.name, r, start) // a lower bound, because another replica probably responds first
			s.demote(r, fmt.Errorf("a replica does not respond: %w", context.DeadlineExceeded))
			return nil
		}
	}
}

// await waits up to d for a usable response from any replica, and returns it. It returns nil on a timeout or a final
// error. If a replica is given, await also returns nil when that replica fails. Otherwise it also returns nil when ctx
// ends.
func (s *replicaSearch) await(ctx context.Context, awaited *replica, d time.Duration) *sendResult {
	timer := time.NewTimer(d)
	defer timer.Stop()
	cancelled := ctx.Done()
	if awaited != nil {
		cancelled = nil // ignore ctx: cancellation ends the replica's request promptly, and the result must still be counted
	}
	for {
		select {
		case result := <-s.results:
			delete(s.inFlight, result.from)
			if s.evaluate(ctx, result) {
				return &result
			}
			if s.final != nil || result.from == awaited {
				return nil
			}
		case <-timer.C:
			return nil
		case <-cancelled:
			return nil
		}
	}
}

// evaluate records the outcome of a request to a replica. It reports whether the response can be returned to the
// client.
func (s *replicaSearch) evaluate(ctx context.Context, result sendResult) bool {
	r := result.from
	err := result.err
	switch {
	case errors.As(err, &s.final):
		s.giveUp(ctx, s.final)
		return false
	case err == nil && result.reply.status != http.StatusServiceUnavailable:
		r.noteResponse()
		if !s.batch && result.reply.status == http.StatusOK {
			s.g.recordLatency(s.name, r, result.start)
		}
		s.g.metrics.replicaRequests.WithLabelValues(s.name, strconv.Itoa(r.version), "answered").Inc()
		s.countRequest(r.version, result.start, result.reply.status >= http.StatusInternalServerError)
		return true
	case err == nil:
		r.lastResponse.Store(time.Now().UnixNano())
		err = errBusy
	case errors.Is(context.Cause(ctx), errBatchTimeout):
		s.g.metrics.replicaRequests.WithLabelValues(s.name, strconv.Itoa(r.version), "failed").Inc()
		return false
	case ctx.Err() != nil:
		return false // the client has disconnected
	case errors.Is(err, context.DeadlineExceeded):
		err = fmt.Errorf("a replica does not respond: %w", context.DeadlineExceeded)
	default:
		s.g.Logger.Debug("a replica does not respond", "replica", r.addr, "error", err)
		if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
			r.markDown()
		}
		err = errBroken
	}
	s.demote(r, err)
	s.countFailure(r.version)
	return false
}

// demote records that a replica failed with err. For a while, other replicas are tried first.
func (s *replicaSearch) demote(r *replica, err error) {
	s.lastErr = err
	s.g.metrics.replicaRequests.WithLabelValues(s.name, strconv.Itoa(r.version), "failed").Inc()
	r.penalize()
	if !errors.Is(err, errBusy) {
		s.g.suspects.add(r.addr)
	}
}

// giveUp ends the search with an error. It logs the error unless the client has disconnected.
func (s *replicaSearch) giveUp(ctx context.Context, err *finalError) {
	s.final = err
	if ctx.Err() == nil {
		s.g.Logger.Warn("a request was abandoned", "error", err)
	}
}

// countFailure counts a failed request for a version if no replica of this version is left to try.
func (s *replicaSearch) countFailure(v int) {
	for _, r := range s.candidates() {
		if r.version == v && !s.tried[r] {
			return
		}
	}
	s.markFailed(v)
}

// markFailed counts the request as failed for a version, at most once per version.
func (s *replicaSearch) markFailed(v int) {
	if !s.failedVersions[v] {
		s.failedVersions[v] = true
		s.countRequest(v, s.started, true)
	}
}

// countRequest adds the request to a version's live statistics. Batches are excluded, because a deployment's thresholds
// apply to interactive requests.
func (s *replicaSearch) countRequest(v int, start time.Time, failed bool) {
	if !s.batch {
		s.g.countRequest(s.name, v, start, failed)
	}
}
