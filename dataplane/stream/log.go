package stream

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"cohort/dataplane"
)

// LogEntry is one line of a task's log.
type LogEntry struct {
	Seq  uint64 `json:"seq"`
	Time int64  `json:"time_ms"` // Unix milliseconds
	Task string `json:"task"`
	Text string `json:"text"`
}

// Headers of a log line. headerTask holds the task's name, because the subject has only its escaped form. headerTime
// holds the original time of a line that moveLogs has copied into a cluster. Other lines use the message's timestamp.
const (
	headerTask = "Cohort-Task"
	headerTime = "Cohort-Time"
)

// readEntry converts a message of the log stream.
func readEntry(m *jetstream.RawStreamMsg) LogEntry {
	e := LogEntry{m.Sequence, m.Time.UnixMilli(), m.Header.Get(headerTask), string(m.Data)}
	if at, err := strconv.ParseInt(m.Header.Get(headerTime), 10, 64); err == nil {
		e.Time = at
	}
	return e
}

// pollInterval is the maximum time that ReadLog waits for a notification before it reads again. Polling is needed
// because a notification may arrive before its line is readable.
const pollInterval = time.Second

// ReadLog reads up to limit log lines of a job's tasks, starting at sequence number from. If there are none, it waits
// up to wait for the first line. next is the sequence number for the next call.
func (c *Conn) ReadLog(ctx context.Context, job string, from uint64, limit int, wait time.Duration) (lines []LogEntry, next uint64, err error) {
	subject := dataplane.JobLogSubject(job)
	notifications, err := c.nc.SubscribeSync(subject) // subscribe before reading, so that no line is missed
	if err != nil {
		return nil, from, fmt.Errorf("read log: %w", err)
	}
	defer notifications.Unsubscribe() //nolint:errcheck // closing the connection also ends the subscription
	next = max(from, 1)
	for end := time.Now().Add(wait); ; {
		lines, err = c.readLines(ctx, job, next, limit)
		if err != nil {
			return nil, next, fmt.Errorf("read log: %w", err)
		}
		if len(lines) > 0 {
			return lines, lines[len(lines)-1].Seq + 1, nil
		}
		left := time.Until(end)
		if left <= 0 || ctx.Err() != nil {
			return nil, next, nil
		}
		if err := awaitMessage(ctx, notifications, min(left, pollInterval)); err != nil {
			return nil, next, fmt.Errorf("read log: %w", err)
		}
	}
}

// readLines reads up to limit lines of a job, first from the archive and then from the log stream.
func (c *Conn) readLines(ctx context.Context, job string, from uint64, limit int) (lines []LogEntry, err error) {
	if !c.nc.IsConnected() {
		return nil, errNotRunning
	}
	if err := c.logUsers.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer c.logUsers.Release(1)
	config, err := c.configOf(ctx, dataplane.StreamLogs)
	if err != nil {
		return nil, err
	}
	if erasureOf(config.Metadata) > 0 && from < config.FirstSeq {
		if lines, err = c.readArchive(ctx, job, from, limit); err != nil {
			return nil, err
		}
		// During an erasure, the archive has copies of lines that are still in the log stream.
		lines = slices.DeleteFunc(lines, func(line LogEntry) bool { return line.Seq >= config.FirstSeq })
	}
	for m, err := range c.messages(ctx, dataplane.StreamLogs, dataplane.JobLogSubject(job), from) {
		if err != nil {
			return nil, err
		}
		if len(lines) == limit {
			break
		}
		lines = append(lines, readEntry(m))
	}
	if len(lines) == 0 {
		return nil, nil
	}
	return lines, c.markTruncated(ctx, job, lines, config.MaxMsgsPerSubject)
}

// markTruncated replaces the oldest line of each task that has reached the limit with a notice. The notice thus has a sequence
// number of its own, and is true even if the stream has not dropped a line yet.
func (c *Conn) markTruncated(ctx context.Context, job string, lines []LogEntry, limit int64) error {
	counts, err := c.countMessages(ctx, dataplane.StreamLogs, dataplane.JobLogSubject(job))
	if err != nil {
		return err
	}
	for subject, count := range counts {
		if count < uint64(limit) { //nolint:gosec // -1 means no limit
			continue
		}
		oldest, err := c.oldestLine(ctx, subject)
		if err != nil {
			return err
		}
		// A running task may have displaced further lines since they were read.
		k := slices.IndexFunc(lines, func(line LogEntry) bool {
			return line.Task == oldest.Task && line.Seq <= oldest.Seq && line.Text != ErasedLine
		})
		if k >= 0 {
			lines[k].Text = fmt.Sprintf("(earlier lines left out: the log keeps the last %d lines of a task)", limit)
		}
	}
	return nil
}

// oldestLine returns the first line of a subject, or the zero LogEntry if the subject has no lines.
func (c *Conn) oldestLine(ctx context.Context, subject string) (LogEntry, error) {
	for m, err := range c.messages(ctx, dataplane.StreamLogs, subject, 1) {
		if err != nil {
			return LogEntry{}, err
		}
		return readEntry(m), nil
	}
	return LogEntry{}, nil
}

// awaitMessage waits until the subscription has a message, the timeout has passed or ctx has ended.
func awaitMessage(ctx context.Context, notifications *nats.Subscription, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if _, err := notifications.NextMsgWithContext(ctx); ctx.Err() == nil {
		return err
	}
	return nil
}

// messages iterates over a stream's messages on a subject, from a sequence number to the end. It
// reads them one by one and needs no consumer. An error ends the iteration.
func (c *Conn) messages(ctx context.Context, name, subject string, from uint64) iter.Seq2[*jetstream.RawStreamMsg, error] {
	return func(yield func(*jetstream.RawStreamMsg, error) bool) {
		if !c.nc.IsConnected() {
			yield(nil, errNotRunning) // fail now, because a request would only wait for its timeout
			return
		}
		s, err := c.js.Stream(ctx, name)
		for err == nil {
			var m *jetstream.RawStreamMsg
			if m, err = s.GetMsg(ctx, from, jetstream.WithGetMsgSubject(subject)); err == nil {
				if !yield(m, nil) {
					return
				}
				from = m.Sequence + 1
			}
		}
		if !errors.Is(err, jetstream.ErrMsgNotFound) {
			yield(nil, err)
		}
	}
}
