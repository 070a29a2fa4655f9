package joblogs

import (
	"context"
	"strings"
	"sync"
	"time"

	"cohort/coordinator/wire"
)

// maxPageLines is the maximum number of lines that Read returns.
const maxPageLines = 500

// Append queues lines of a task's log. It neither blocks nor fails, so that a worker's report
// does not depend on the stream. An erasure after the Raft index deletes private lines, even if it is already complete.
func (n *Node) Append(_ context.Context, task string, index uint64, lines []string) error {
	job, _, _ := strings.Cut(task, "/")
	filter := logFilter{n.State}
	if filter.IsPrivate(task) {
		n.lines.AppendPrivate(job, task, index, lines)
	} else {
		n.lines.Append(job, task, lines)
	}
	return nil
}

// flushTimeout is the maximum time that Read waits for queued lines to reach the stream.
const flushTimeout = time.Second

// Read returns lines of a job's log, starting at sequence number from. If there are none yet, it blocks for up to wait.
func (n *Node) Read(ctx context.Context, job string, from uint64, wait time.Duration) (wire.LogsReply, error) {
	settled, cancel := context.WithTimeout(ctx, flushTimeout)
	n.lines.Settle(settled)
	cancel()
	if n.Server.IsMovingLogs() {
		return wire.LogsReply{}, unreadableLogsError("they are moving to the other coordinators")
	}
	entries, next, err := n.conn.ReadLog(ctx, job, from, maxPageLines, wait)
	if err != nil {
		return wire.LogsReply{}, unreadableLogsError(err.Error())
	}
	return wire.LogsReply{Lines: logLinesOf(entries), Next: next}, nil
}

// unreadableLogsError returns an error after which clients retry.
func unreadableLogsError(reason string) error {
	return &wire.Error{Code: wire.CodeNoLeader, Message: "logs cannot be read now: " + reason}
}

// MemoryLogs keeps the newest log lines of all jobs in memory, for a node without a stream server.
type MemoryLogs struct {
	mu      sync.Mutex // guards the fields below
	lines   []wire.LogLine
	seq     uint64        // sequence number of the newest line; the first line is 1
	changed chan struct{} // closed when lines are added
}

// maxLogLines is the total number of lines that MemoryLogs keeps.
const maxLogLines = 10_000

// NewMemoryLogs returns an empty MemoryLogs.
func NewMemoryLogs() *MemoryLogs { return &MemoryLogs{changed: make(chan struct{})} }

// Append adds lines of a task's log.
func (m *MemoryLogs) Append(_ context.Context, task string, _ uint64, lines []string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, text := range lines {
		m.seq++
		m.lines = append(m.lines, wire.LogLine{Seq: m.seq, Time: time.Now().UnixMilli(), Task: task, Text: text})
	}
	if over := len(m.lines) - maxLogLines; over > 0 {
		m.lines = append([]wire.LogLine(nil), m.lines[over:]...)
	}
	close(m.changed)
	m.changed = make(chan struct{})
	return nil
}

// Read returns lines of a job's log, starting at sequence number from. If there are none yet, it blocks for up to wait.
func (m *MemoryLogs) Read(ctx context.Context, job string, from uint64, wait time.Duration) (wire.LogsReply, error) {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		reply, changed := m.page(job, from)
		if len(reply.Lines) > 0 {
			return reply, nil
		}
		select {
		case <-changed:
		case <-timer.C:
			return reply, nil
		case <-ctx.Done():
			return reply, nil
		}
	}
}

// page returns a job's lines starting at sequence number from, and a channel that is closed when lines are added.
func (m *MemoryLogs) page(job string, from uint64) (wire.LogsReply, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	reply := wire.LogsReply{Lines: []wire.LogLine{}, Next: max(from, 1)}
	for _, l := range m.lines {
		if l.Seq >= from && strings.HasPrefix(l.Task, job+"/") && len(reply.Lines) < maxPageLines {
			reply.Lines = append(reply.Lines, l)
			reply.Next = l.Seq + 1
		}
	}
	return reply, m.changed
}
