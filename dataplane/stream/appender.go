package stream

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"math"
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
	waiting []*queuedLine // lines not written yet, oldest first
	bytes   int           // sum of messageSize over the waiting lines
	dropped int           // lines that were dropped and not yet reported in a log
	changed chan struct{} // closed and replaced whenever waiting changes
}

// queuedLine is a line that waits to be written.
type queuedLine struct {
	*nats.Msg
	index uint64 // an erasure with a higher number deletes the line; notPrivate if no erasure does
}

const notPrivate = math.MaxUint64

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
	a.AppendPrivate(job, task, notPrivate, lines)
}

// AppendPrivate is like Append, for lines that may describe students. If an erasure with a number above index replaces the log stream
// before the lines are written, ErasedLine is written instead.
func (a *Appender) AppendPrivate(job, task string, index uint64, lines []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, line := range lines {
		m := &queuedLine{Msg: nats.NewMsg(dataplane.LogSubject(job, task)), index: index}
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

func messageSize(m *queuedLine) int { return len(m.Data) + lineBytes }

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
	if a.conn.logUsers.Acquire(ctx, 1) != nil {
		return false
	}
	defer a.conn.logUsers.Release(1)
	if lost > 0 {
		gap := nats.NewMsg(m.Subject)
		gap.Header.Set(headerTask, m.Header.Get(headerTask))
		gap.Data = fmt.Appendf(nil, "(%d lines left out)", lost)
		if a.conn.publish(ctx, gap) != nil {
			return false
		}
		a.log.Warn("log lines were lost: the stream could not accept them", "lines", lost)
	}
	if err := a.writeLine(ctx, m); err != nil {
		a.log.Debug("a log line is waiting for the stream", "error", err)
		a.removeWritten(nil, lost)
		return false
	}
	a.removeWritten(m, lost)
	return true
}

// writeLine writes a line, or a notice if the line has missed its erasure. It asks the stream for the latest erasure, because a
// former leader may not know it yet.
func (a *Appender) writeLine(ctx context.Context, m *queuedLine) error {
	if m.index == notPrivate {
		return a.conn.publish(ctx, m.Msg)
	}
	config, err := a.conn.configOf(ctx, dataplane.StreamLogs)
	if err != nil {
		return err
	}
	erasure := erasureOf(config.Metadata)
	if m.index >= erasure {
		return a.conn.publish(ctx, m.Msg)
	}
	notice := nats.NewMsg(m.Subject)
	notice.Header.Set(headerTask, m.Header.Get(headerTask))
	notice.Header.Set(jetstream.MsgIDHeader, fmt.Sprint(m.Subject, "/", erasure)) // JetStream drops the task's further notices
	notice.Data = []byte(ErasedLine)
	return a.conn.publish(ctx, notice)
}

// oldest returns the oldest waiting line and the number of dropped lines that have not been reported. It returns nil if
// no line is waiting.
func (a *Appender) oldest() (m *queuedLine, lost int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.waiting) == 0 {
		return nil, 0
	}
	return a.waiting[0], a.dropped
}

// removeWritten removes m from the queue, unless m is nil or Append has already dropped it. It also subtracts from
// a.dropped the lines that the caller has just reported in the log.
func (a *Appender) removeWritten(m *queuedLine, reported int) {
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
