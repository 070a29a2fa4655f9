package debug

import (
	"io"
	"log/slog"
	"slices"
	"sync"
)

// maxRecords is the number of log records that a RecentLogs keeps.
const maxRecords = 2000

// RecentLogs keeps a node's latest log records in memory. Records are redacted before they are stored, so they hold no
// student data that an erasure would have to remove. The zero value is ready for use.
type RecentLogs struct {
	mu    sync.Mutex // guards the fields below
	lines [][]byte   // a ring buffer
	next  int        // index of the oldest line, once the buffer is full
}

// Tee returns a logger that writes to log, and also stores the records of level info and above in l.
func (l *RecentLogs) Tee(log *slog.Logger) *slog.Logger {
	return slog.New(slog.NewMultiHandler(log.Handler(), slog.NewJSONHandler(lineWriter{l}, &slog.HandlerOptions{ReplaceAttr: redactAttr})))
}

// WriteTo writes the records as JSON lines, oldest first.
func (l *RecentLogs) WriteTo(w io.Writer) (int64, error) {
	l.mu.Lock()
	text := slices.Concat(slices.Concat(l.lines[l.next:], l.lines[:l.next])...)
	l.mu.Unlock()
	n, err := w.Write(text)
	return int64(n), err
}

// lineWriter adds log records to a RecentLogs. Each call of Write must pass exactly one record.
type lineWriter struct{ *RecentLogs }

// Write implements io.Writer.
func (l lineWriter) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.lines) < maxRecords {
		l.lines = append(l.lines, slices.Clone(line))
	} else {
		l.lines[l.next] = slices.Clone(line)
		l.next = (l.next + 1) % maxRecords
	}
	return len(line), nil
}
