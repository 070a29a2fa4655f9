// Package audit maintains a coordinator's audit log, or trail, which records who wrote what to the cluster and who read
// student data from this coordinator. The trail is a series of append-only files. Each line contains the SHA-256 of the
// previous line, so that tampering can be detected. See coordinator/ops/DESIGN.md.
package audit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// Config configures an audit trail.
type Config struct {
	Dir      string        // directory of the trail's files; created if missing
	Node     string        // ID of the coordinator
	FileSize int64         // size in bytes at which a file is rotated; 0 means DefaultFileSize
	Key      func() []byte // returns the HMAC key for student IDs, or nil if there is no key yet
	Logger   *slog.Logger

	StallTime   time.Duration // how long a request waits for the disk; 0 means without limit
	BeforeWrite func() error  // lets simulations delay or fail a write; may be nil
}

// DefaultFileSize is the default size in bytes at which a file is rotated.
const DefaultFileSize = 64 << 20

// Log is a coordinator's audit trail. Its methods may be called from any goroutine.
type Log struct {
	Config
	failures prometheus.Counter
	syncing  sync.Mutex // serializes calls of the sync method

	summing sync.Mutex // guards sums; lock it before mu
	sums    sums

	refusals refusals

	unreadable atomic.Pointer[[]string]  // see UnreadableFiles
	warned     atomic.Pointer[time.Time] // when a failure was last logged
	failure    atomic.Pointer[error]     // of the latest append; nil if it succeeded

	mu       diskLock  // guards the fields below
	file     *os.File  // newest file; nil if none exists yet or it could not be opened
	size     int64     // bytes of complete lines in file
	begun    time.Time // time of the first line in file
	torn     bool      // file may have a partial line after size
	dirty    bool      // something was written since the last sync
	head     wire.AuditHead
	position uint64        // Raft index up to which all commands are recorded, except for attempts (see sums.go)
	summed   uint64        // Raft index up to which all commands are recorded, including attempts
	marked   uint64        // value of position when the last line was written
	changed  chan struct{} // closed and replaced on every append
}

// Open opens the trail for appending. If a crash or power failure left a partial line at the end, Open removes it and
// appends a line that records the repair.
func Open(c Config) (*Log, error) {
	if c.FileSize == 0 {
		c.FileSize = DefaultFileSize
	}
	l := &Log{Config: c, changed: make(chan struct{}), failures: prometheus.NewCounter(prometheus.CounterOpts{
		Name: "cohort_audit_failures_total", Help: "Number of failed writes to the audit log.",
	})}
	l.mu.turn = make(chan struct{}, 1)
	l.refusals.counts = map[refusalKey]*refusalCount{}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("create audit directory: %w", err)
	}
	if err := l.repair(); err != nil {
		return nil, errors.Join(fmt.Errorf("open audit trail: %w", err), l.Close())
	}
	return l, nil
}

// Close syncs and closes the newest file. Nothing may be appended afterwards.
func (l *Log) Close() error {
	l.endRefusalPeriods(time.Now())
	err := l.sync()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return err
	}
	err = errors.Join(err, l.file.Close())
	l.file = nil
	return err
}

// Head returns the number and hash of the last line, or the zero value if the trail is empty.
func (l *Log) Head() wire.AuditHead {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.head
}

// Metrics returns the trail's metrics, which the coordinator registers.
func (l *Log) Metrics() []prometheus.Collector { return []prometheus.Collector{l.failures} }

// syncInterval is the time between fsyncs. A power failure can lose the lines written since the last fsync, but a
// killed process loses no lines.
const syncInterval = time.Second

// syncRegularly writes the counts of refusals that are due and syncs the newest file, until ctx ends.
func (l *Log) syncRegularly(ctx context.Context) {
	for range sleep.Ticks(ctx, syncInterval) {
		l.retryAfterFailure()
		l.endRefusalPeriods(time.Now().Add(-refusalPeriod))
		if err := l.sync(); err != nil {
			l.reportFailure(err)
		}
	}
}

// sync makes all lines durable.
func (l *Log) sync() error {
	l.syncing.Lock()
	defer l.syncing.Unlock()
	l.mu.Lock()
	file := l.file
	dirty := l.dirty
	l.dirty = false
	l.mu.Unlock()
	if file == nil || !dirty {
		return nil
	}
	// mu is not held, so that requests don't wait for the disk. If the file was rotated in the meantime, it is already
	// synced and closed.
	if err := file.Sync(); err != nil && !errors.Is(err, os.ErrClosed) {
		l.mu.Lock()
		l.dirty = true
		l.mu.Unlock()
		return fmt.Errorf("sync audit trail: %w", err)
	}
	return nil
}

// DurableHead is like Head, but also syncs the trail, so that the returned line is on disk.
func (l *Log) DurableHead() (wire.AuditHead, error) {
	head := l.Head()
	return head, l.sync()
}

// warnInterval is the minimum time between logged failures.
const warnInterval = time.Minute

// reportFailure counts a failure. It also logs it, unless a failure was logged within warnInterval.
func (l *Log) reportFailure(err error) {
	l.failures.Inc()
	last := l.warned.Load()
	isDue := last == nil || time.Since(*last) >= warnInterval
	if isDue && l.warned.CompareAndSwap(last, new(time.Now())) {
		l.Logger.Error("the audit trail cannot be written: writes will be recorded later, and reads of student data are rejected",
			"folder", l.Dir, "error", err)
	}
}
