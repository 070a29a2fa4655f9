// Package audit maintains a coordinator's audit log, which records who wrote what to the cluster
// and who read student data from this coordinator. The log is a series of append-only files. Each
// line contains the SHA-256 of the previous line, so that tampering can be detected. See
// coordinator/ops/DESIGN.md.
package audit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cohort/coordinator/wire"
)

// Config describes a trail.
type Config struct {
	Dir      string        // folder of the files; created if it is missing
	Node     string        // id of the coordinator
	FileSize int64         // a file that has so many bytes is followed by the next one; 0: DefaultFileSize
	Key      func() []byte // returns the key of the hashes of students' ids; nil as long as there is none
	Logger   *slog.Logger
}

// DefaultFileSize is the size from which on a file of the trail is followed by another one.
const DefaultFileSize = 64 << 20

// Log is a coordinator's audit trail. Its methods may be called from any goroutine.
type Log struct {
	Config
	failures prometheus.Counter
	syncing  sync.Mutex // held by sync

	summing sync.Mutex // guards sums; it is taken before mu
	sums    sums

	mu       sync.Mutex // guards below
	file     *os.File   // the newest; nil: there is none yet, or it could not be opened
	size     int64      // of the whole lines in file
	begun    time.Time  // when file got its first line
	torn     bool       // file may have a part of a line after size
	dirty    bool       // something was written since the last sync
	head     wire.AuditHead
	position uint64        // up to where Raft's log is recorded, but for attempts
	summed   uint64        // up to where attempts are recorded
	marked   uint64        // the position in the last line
	changed  chan struct{} // closed, and replaced, by the next line
	warned   time.Time     // when a failure was last logged
}

// Open opens the trail and continues it. What a killed process or a power cut has left of a line
// at the end is removed, and a line says so.
func Open(c Config) (*Log, error) {
	if c.FileSize == 0 {
		c.FileSize = DefaultFileSize
	}
	l := &Log{Config: c, changed: make(chan struct{}), failures: prometheus.NewCounter(prometheus.CounterOpts{
		Name: "cohort_audit_failures_total", Help: "Number of failed writes to the audit log.",
	})}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("make audit folder: %w", err)
	}
	if err := l.repair(); err != nil {
		return nil, errors.Join(fmt.Errorf("open audit trail: %w", err), l.Close())
	}
	return l, nil
}

// Close syncs and closes the newest file. Nothing may be appended afterwards.
func (l *Log) Close() error {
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

// Head returns the number and the hash of the last line; zero: there is none.
func (l *Log) Head() wire.AuditHead {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.head
}

// Metrics returns the trail's metrics, which the coordinator registers.
func (l *Log) Metrics() []prometheus.Collector { return []prometheus.Collector{l.failures} }

// syncInterval is the longest time that a line may be lost for by a power cut. A killed process
// loses none.
const syncInterval = time.Second

// syncRegularly syncs the newest file until ctx ends.
func (l *Log) syncRegularly(ctx context.Context) {
	ticker := time.NewTicker(syncInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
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
	file, dirty := l.file, l.dirty
	l.dirty = false
	l.mu.Unlock()
	if file == nil || !dirty {
		return nil
	}
	// mu is not held, so that requests don't wait for the disk. The next file may have been begun
	// meanwhile: then this one was synced and closed.
	if err := file.Sync(); err != nil && !errors.Is(err, os.ErrClosed) {
		l.mu.Lock()
		l.dirty = true
		l.mu.Unlock()
		return fmt.Errorf("sync audit trail: %w", err)
	}
	return nil
}

// DurableHead returns the last line once it is durable.
func (l *Log) DurableHead() (wire.AuditHead, error) {
	head := l.Head()
	return head, l.sync()
}

// warnInterval is how often a failure is logged.
const warnInterval = time.Minute

// reportFailure counts a failure, and logs it unless one was logged within warnInterval.
func (l *Log) reportFailure(err error) {
	l.failures.Inc()
	l.mu.Lock()
	due := time.Since(l.warned) >= warnInterval
	if due {
		l.warned = time.Now()
	}
	l.mu.Unlock()
	if due {
		l.Logger.Error("the audit trail cannot be written: writes will be recorded later, and reads of student data are rejected",
			"folder", l.Dir, "error", err)
	}
}
