// Package diskwatch detects that a coordinator's disk has stalled, is slow, or fails to write.
package diskwatch

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cohort/dataplane/support/sleep"
)

// Monitor observes small writes, whose duration says something about the disk. It is safe for concurrent use.
type Monitor struct {
	stallTime time.Duration

	mu      sync.Mutex // guards below
	running map[*write]bool
	last    map[string]*write // the last finished write of each name
}

type write struct {
	name         string
	began, ended time.Time
	err          error
}

const (
	// slowFraction: a write is slow if it takes this fraction of the stall time.
	slowFraction = 5
	// memoryFactor: a finished write counts for this multiple of the stall time, unless another write of its name follows.
	memoryFactor = 3
	// probeInterval must be well below the stall time. When the leader's write has stalled, the followers must already know
	// whether their own disks are slow.
	probeInterval = 2 * time.Second
)

// New returns a Monitor for which a write has stalled after stallTime.
func New(stallTime time.Duration) *Monitor {
	return &Monitor{stallTime: stallTime, running: map[*write]bool{}, last: map[string]*write{}}
}

// Track runs a write and returns its error. The name says what is written, such as "the Raft log".
func (m *Monitor) Track(name string, run func() error) error {
	w := &write{name: name, began: time.Now()}
	m.mu.Lock()
	m.running[w] = true
	m.mu.Unlock()
	err := run()
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.running, w)
	w.ended, w.err, m.last[name] = time.Now(), err, w
	return err
}

// Fault returns an error while a write has stalled, or after a recent write has failed.
func (m *Monitor) Fault() error { return m.check(m.stallTime, false) }

// IsSlow reports whether a running or recent write has taken too long for an election, or has failed.
func (m *Monitor) IsSlow() bool { return m.check(m.stallTime/slowFraction, true) != nil }

// check returns an error for a write that has failed recently or is running for longer than limit. If finished is true, the
// limit also applies to the recent writes.
func (m *Monitor) check(limit time.Duration, finished bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for w := range m.running {
		if time.Since(w.began) > limit {
			return fmt.Errorf("a write to %s has stalled for more than %v", w.name, limit)
		}
	}
	for _, w := range m.last {
		switch {
		case time.Since(w.ended) > memoryFactor*m.stallTime:
		case w.err != nil:
			return fmt.Errorf("a write to %s failed: %w", w.name, w.err)
		case finished && w.ended.Sub(w.began) > limit:
			return fmt.Errorf("a write to %s took more than %v", w.name, limit)
		}
	}
	return nil
}

// RunProbe tracks a probe's writes until ctx ends. A probe covers an idle disk, and the stores whose writes are too large to
// have a time limit.
func (m *Monitor) RunProbe(ctx context.Context, p Probe) {
	for sleep.For(ctx, probeInterval) {
		_ = m.Track("the data directory", p.Write) // Fault reports the error
	}
}
