package gateway

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
)

// maxStreams is roughly the maximum number of step streams to one replica. Further steps use HTTP, which limits its connections
// itself.
const maxStreams = 256

// upgradePause is how long steps use HTTP after an upgrade to a stream has failed, for example at a proxy.
const upgradePause = time.Minute

// errNoStream means that a step must be sent over HTTP instead.
var errNoStream = errors.New("no step stream is available")

// deliverStep sends a step to a replica. It uses a step stream (see wire.StepProtocol) once the replica has offered
// streams, and HTTP otherwise. A repetition for a latencySample always uses HTTP, because it needs a header.
func (g *Gateway) deliverStep(ctx context.Context, r *replica, q *wire.StepRequest) (*replicaResponse, error) {
	isRepetition := strings.HasPrefix(q.Student, scoring.UncachedPrefix)
	if r.canStream() && !isRepetition {
		response, err := g.streamStep(ctx, r, q)
		if !errors.Is(err, errNoStream) {
			return response, err
		}
	}

	body, err := json.Marshal(*q)
	if err != nil {
		return nil, &finalError{fmt.Errorf("encode step: %w", err)}
	}
	// A step is idempotent. The nil Idempotency-Key header is not sent, but it tells http.Transport that it may retry
	// the POST if an idle connection turns out to be closed.
	header := http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": nil, "User-Agent": nil}
	if isRepetition {
		header.Set(scoring.HeaderQueueTime, "1")
	}
	request := replicaRequest{method: http.MethodPost, uri: "/v1/step", header: header, body: body, timeout: replicaTimeout}
	response, err := g.send(ctx, r, request)
	if err != nil {
		return nil, err
	}
	r.offersStreams.Store(response.header.Get(wire.HeaderStepStream) == wire.StepProtocol)
	return response, nil
}

// canStream reports whether the next step to the replica may use a stream.
func (r *replica) canStream() bool {
	if !r.offersStreams.Load() {
		return false
	}
	isPaused := time.Now().UnixNano() < r.noStreamsUntil.Load()
	return !isPaused && r.outstanding.Load() < maxStreams
}

// streamStep sends a step on an idle stream, or on a new stream if none is idle. It returns errNoStream if the caller
// should use HTTP instead: the step is too large, the upgrade was refused, or the stream broke.
func (g *Gateway) streamStep(ctx context.Context, r *replica, q *wire.StepRequest) (_ *replicaResponse, err error) {
	estimatedSize := 256 + 32*(len(q.Ask)+len(q.Unfinished)) // only an initial capacity, in bytes
	for k := range q.Attempts {
		estimatedSize += 16 + len(q.Attempts[k].Skill) + len(q.Attempts[k].Item)
	}
	frame := wire.AppendStep(make([]byte, wire.FrameHeaderSize, estimatedSize), q)
	if len(frame) > wire.MaxLongStep {
		return nil, errNoStream
	}
	ctx, cancel := context.WithTimeout(ctx, replicaTimeout)
	defer cancel()
	r.outstanding.Add(1)
	defer r.outstanding.Add(-1)

	s := g.streams.take(r)
	if s == nil {
		s, err = g.openStream(ctx, r)
		if err != nil {
			r.noStreamsUntil.Store(time.Now().Add(upgradePause).UnixNano())
			return nil, err
		}
	}

	stopWatching := context.AfterFunc(ctx, s.close) // closing the stream interrupts the exchange
	response, err := s.exchange(frame, g.maxResponse)
	isOpen := stopWatching()
	if isOpen && err == nil {
		g.streams.put(r, s)
		return response, nil
	}
	s.close()
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return nil, errNoStream // the stream may have broken while it was idle; HTTP finds out whether the replica has failed
}

// openStream upgrades an HTTP connection to a step stream. It returns errNoStream if HTTP may still work.
func (g *Gateway) openStream(ctx context.Context, r *replica) (*stream, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.addr+"/v1/step", nil)
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {wire.StepProtocol}}
	reply, err := g.transport.RoundTrip(req)
	if err != nil {
		if ctx.Err() != nil || isDialError(err) {
			return nil, err // HTTP would fail too
		}
		return nil, errNoStream
	}
	conn, ok := reply.Body.(io.ReadWriteCloser)
	if !ok || reply.StatusCode != http.StatusSwitchingProtocols {
		_ = reply.Body.Close() // read only
		return nil, errNoStream
	}
	return &stream{conn: conn, in: bufio.NewReaderSize(conn, connBuffer)}, nil
}

// stream is a step stream. It carries one step at a time.
type stream struct {
	conn      io.ReadWriteCloser
	in        *bufio.Reader
	idleSince time.Time
}

func (s *stream) close() { _ = s.conn.Close() } // nothing is buffered, and it may be closed already

// exchange sends a frame and reads the response, whose body may have up to limit bytes.
func (s *stream) exchange(frame []byte, limit int64) (*replicaResponse, error) {
	if err := wire.WriteFrame(s.conn, 0, frame); err != nil {
		return nil, err
	}
	status, body, err := wire.ReadFrame(s.in, limit)
	return &replicaResponse{status: status, body: body}, err
}

// idleStreams holds the streams that carry no step. The zero value is ready for use.
type idleStreams struct {
	mu        sync.Mutex             // guards the fields below
	byReplica map[*replica][]*stream // least recently used first
	closed    bool
}

// take removes and returns the replica's most recently used stream, or nil if there is none.
func (p *idleStreams) take(r *replica) *stream {
	p.mu.Lock()
	defer p.mu.Unlock()
	streams := p.byReplica[r]
	if len(streams) == 0 {
		return nil
	}
	p.byReplica[r] = streams[:len(streams)-1]
	return streams[len(streams)-1]
}

// put stores a stream for reuse, or closes it if p is closed.
func (p *idleStreams) put(r *replica, s *stream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		s.close()
		return
	}
	if p.byReplica == nil {
		p.byReplica = map[*replica][]*stream{}
	}
	s.idleSince = time.Now()
	p.byReplica[r] = append(p.byReplica[r], s)
}

// closeIdle closes the streams that have been idle for at least d.
func (p *idleStreams) closeIdle(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for r, streams := range p.byReplica {
		for len(streams) > 0 && time.Since(streams[0].idleSince) >= d {
			streams[0].close()
			streams = streams[1:]
		}
		p.byReplica[r] = streams
		if len(streams) == 0 {
			delete(p.byReplica, r)
		}
	}
}

// close closes the idle streams, and any that are put later.
func (p *idleStreams) close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.closeIdle(0)
}
