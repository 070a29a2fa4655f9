package stream

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"cohort/dataplane"
	"cohort/dataplane/support/sleep"
)

// Appender writes lines to task logs in the background, so that callers never block while the stream is unavailable. It
// is safe for concurrent use.
type Appender struct {
	server *Server
	conn   *Conn
	log    *slog.Logger
	cancel context.CancelFunc
	done   chan struct{}

	mu      sync.Mutex    // guards the fields below
	waiting []*nats.Msg   // lines not written yet, oldest first
	bytes   int           // sum of messageSize over the waiting lines
	dropped int           // lines that were dropped and not yet reported in a log
	changed chan struct{} // closed and replaced whenever waiting changes
}

// Limits and timings of an Appender.
const (
	maxLogLine   = 16 << 10               // bytes; longer lines are truncated
	maxWaiting   = 16 << 20               // bytes; above this limit, the oldest lines are dropped
	lineBytes    = 200                    // estimated memory overhead per line
	appendPause  = 200 * time.Millisecond // delay before a retry
	closeTimeout = 500 * time.Millisecond // how long Close keeps writing waiting lines
)

// StartAppender starts an Appender that writes to s through c. It runs until Close is called, even if ctx is canceled.
func StartAppender(ctx context.Context, s *Server, c *Conn, log *slog.Logger) *Appender {
	a := &Appender{server: s, conn: c, log: log, done: make(chan struct{}), changed: make(chan struct{})}
	ctx, a.cancel = context.WithCancel(context.WithoutCancel(ctx)) // only Close cancels this context
	go func() {
		defer close(a.done)
		a.run(ctx)
	}()
	return a
}

// Append adds lines to a task's log. It never blocks. If the queue exceeds maxWaiting bytes, the oldest lines are
// dropped.
func (a *Appender) Append(job, task string, lines []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, line := range lines {
		m := nats.NewMsg(dataplane.LogSubject(job, task))
		m.Header.Set(headerTask, task)
		m.Header.Set(jetstream.MsgIDHeader, rand.Text()) // lets JetStream deduplicate retries
		if len(line) > maxLogLine {
			line = strings.ToValidUTF8(line[:maxLogLine], "") // the cut may split a character
		}
		m.Data = []byte(line)
		a.waiting = append(a.waiting, m)
		a.bytes += messageSize(m)
	}
	for a.bytes > maxWaiting {
		a.bytes -= messageSize(a.waiting[0])
		a.waiting = a.waiting[1:]
		a.dropped++
	}
	a.wakeWaiters()
}

func messageSize(m *nats.Msg) int { return len(m.Data) + lineBytes }

// wakeWaiters wakes the goroutines in awaitLines. The caller holds mu.
func (a *Appender) wakeWaiters() {
	close(a.changed)
	a.changed = make(chan struct{})
}

// run writes waiting lines until ctx ends, and then for at most closeTimeout more.
func (a *Appender) run(ctx context.Context) {
	for a.awaitLines(ctx, true) {
		if !a.writeOldest(ctx) {
			sleep.For(ctx, appendPause)
		}
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	for a.writeOldest(last) {
	}
}

// Settle waits until no appended line is left to write, or until ctx ends.
func (a *Appender) Settle(ctx context.Context) { a.awaitLines(ctx, false) }

// awaitLines blocks until the queue has lines (if waiting is true) or is empty (if waiting is false). It returns false
// if ctx ends first.
func (a *Appender) awaitLines(ctx context.Context, waiting bool) bool {
	for ctx.Err() == nil {
		a.mu.Lock()
		have := len(a.waiting) > 0
		changed := a.changed
		a.mu.Unlock()
		if have == waiting {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return false
}

// writeOldest writes the oldest waiting line, preceded by a note if lines before it were dropped. It returns false if
// no line is waiting, the server is not ready, or the write failed.
func (a *Appender) writeOldest(ctx context.Context) bool {
	m, lost := a.oldest()
	if m == nil || !a.server.Ready() {
		return false
	}
	if lost > 0 {
		gap := nats.NewMsg(m.Subject)
		gap.Header.Set(headerTask, m.Header.Get(headerTask))
		gap.Data = fmt.Appendf(nil, "(%d lines left out)", lost)
		if a.conn.publish(ctx, gap) != nil {
			return false
		}
		a.log.Warn("log lines were lost: the stream could not accept them", "lines", lost)
	}
	if err := a.conn.publish(ctx, m); err != nil {
		a.log.Debug("a log line is waiting for the stream", "error", err)
		a.removeWritten(nil, lost)
		return false
	}
	a.removeWritten(m, lost)
	return true
}

// oldest returns the oldest waiting line and the number of dropped lines that have not been reported. It returns nil if
// no line is waiting.
func (a *Appender) oldest() (m *nats.Msg, lost int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.waiting) == 0 {
		return nil, 0
	}
	return a.waiting[0], a.dropped
}

// removeWritten removes m from the queue, unless m is nil or Append has already dropped it. It also subtracts from
// a.dropped the lines that the caller has just reported in the log.
func (a *Appender) removeWritten(m *nats.Msg, reported int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.dropped -= reported
	if len(a.waiting) > 0 && a.waiting[0] == m {
		a.bytes -= messageSize(m)
		a.waiting = a.waiting[1:]
	}
	a.wakeWaiters()
}

// Close writes the waiting lines, for at most closeTimeout, and stops the Appender. Lines that are
// still waiting then are lost.
func (a *Appender) Close() {
	a.cancel()
	<-a.done
}
