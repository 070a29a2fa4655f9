package serve

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
)

// streamBuffer is the size of a stream's read buffer in bytes. Most steps fit, so each needs only one system call.
const streamBuffer = 16 << 10

// handleStream upgrades a connection to a step stream (see wire.StepProtocol). It serves steps until the gateway
// disconnects, the stream has been idle for idleTimeout, or the replica stops.
func (r *Replica) handleStream(w http.ResponseWriter, req *http.Request) {
	if req.Header.Get("Upgrade") != wire.StepProtocol {
		w.Header().Set("Allow", http.MethodPost)
		writeText(w, http.StatusMethodNotAllowed, "Method Not Allowed\n")
		return
	}
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		r.writeFailure(w, err)
		return
	}
	defer conn.Close() //nolint:errcheck // nothing is buffered
	ctx, cancel := context.WithCancel(req.Context())
	defer cancel()
	// A stopping replica finishes the current step, and then fails to read the next step.
	defer context.AfterFunc(r.stopping, func() { _ = conn.SetReadDeadline(time.Now()) })() //nolint:contextcheck // it must not cancel the step
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()

	s := stream{Replica: r, conn: conn, in: bufio.NewReaderSize(conn, streamBuffer), cancel: cancel}
	_, err = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "+wire.StepProtocol+"\r\n\r\n")
	for err == nil {
		err = s.serveStep(ctx)
	}
}

// stream is the replica's end of a step stream.
type stream struct {
	*Replica
	conn     net.Conn
	in       *bufio.Reader
	cancel   func()        // cancels the current step and closes the stream
	watching chan struct{} // closed when watchGateway no longer reads from in; nil if it was never called
}

// serveStep waits for a step and responds to it. An error ends the stream.
func (s *stream) serveStep(ctx context.Context) error {
	// Check for a stop after the deadline is set, because the new deadline may replace the deadline that signals the stop.
	if err := errors.Join(s.conn.SetDeadline(time.Now().Add(idleTimeout)), s.stopping.Err()); err != nil {
		return err
	}
	if s.watching != nil {
		<-s.watching
	}
	size, err := wire.PeekFrameSize(s.in)
	if err != nil {
		return err
	}
	release, err := s.admitStep(ctx, size)
	if err != nil {
		return err
	}
	defer release()
	_, payload, err := wire.ReadFrame(s.in, wire.MaxLongStep)
	if err != nil {
		return err
	}
	began := time.Now()
	if s.model.Queued() > 0 {
		s.watchGateway()
	}
	room := s.takeBuffer()
	defer s.buffers.Put(room)
	header := append(*room, make([]byte, wire.FrameHeaderSize)...)
	frame, status, err := s.runBinaryStep(ctx, payload, header)
	if err != nil {
		var body []byte
		status, body = s.describeFailure(err)
		frame = append(header, body...)
	}
	*room = frame[:0]
	s.metrics.observeStep(status, time.Since(began))
	return wire.WriteFrame(s.conn, status, frame)
}

// watchGateway cancels the current step if the gateway disconnects, so that an overloaded replica skips abandoned steps.
// A step that need not queue is not worth the goroutine.
func (s *stream) watchGateway() {
	done := make(chan struct{})
	s.watching = done
	go func() {
		defer close(done)
		if _, err := s.in.Peek(1); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			s.cancel()
		}
	}()
}

// runBinaryStep is like runStep, but it also decodes the request.
func (r *Replica) runBinaryStep(ctx context.Context, payload, room []byte) (out []byte, status int, err error) {
	q, err := wire.ParseStep(payload)
	if err != nil {
		return nil, 0, badRequest("the step is not valid: %v", err)
	}
	if len(q.Ask) > scoring.MaxSequences || len(q.Attempts) > scoring.MaxAnswers {
		return nil, 0, badRequest("a step may have at most %d attempts and %d questions", scoring.MaxAnswers, scoring.MaxSequences)
	}
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	start := r.work.start()
	out, status, err = r.runStep(ctx, q, room)
	if err == nil {
		r.work.finish(start, len(q.Attempts))
	}
	return out, status, err
}
