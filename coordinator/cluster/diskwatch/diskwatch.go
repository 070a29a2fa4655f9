// Package diskwatch detects that a coordinator's disk has stalled, is slow, or fails to write.
package diskwatch

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cohort/dataplane/support/sleep"
)

// Monitor times small writes, whose duration indicates the disk's health. It is safe for concurrent use.
type Monitor struct {
	stallTime time.Duration

	mu      sync.Mutex // guards the fields below
	running map[*write]bool
	last    map[string]*write // the last finished write for each name
}

type write struct {
	name         string
	began, ended time.Time
	err          error
}

const (
	// A write is slow if it takes longer than the stall time divided by slowFraction.
	slowFraction = 5
	// A finished write is remembered for memoryFactor times the stall time, or until the next write with the same name
	// finishes.
	memoryFactor = 3
	// probeInterval must be well below the stall time. When the leader's write has stalled, the followers must already know
	// whether their own disks are slow.
	probeInterval = 2 * time.Second
)

// New returns a Monitor that considers a write stalled after stallTime.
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
	m.last[name] = w
	w.ended = time.Now()
	w.err = err
	return err
}

// Fault returns an error while a write has stalled, or after a recent write has failed.
func (m *Monitor) Fault() error { return m.check(m.stallTime, false) }

// IsSlow reports whether a running or recent write has failed, or has taken so long that this node could not complete
// an election.
func (m *Monitor) IsSlow() bool { return m.check(m.stallTime/slowFraction, true) != nil }

// check returns an error if a write has failed recently or has been running for longer than limit. If finished is true,
// the limit also applies to recently finished writes.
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

// RunProbe runs and tracks a probe periodically until ctx ends. Without the probe, faults would go unnoticed on an idle
// disk, and on a disk that receives only large writes, which are not timed.
func (m *Monitor) RunProbe(ctx context.Context, p Probe) {
	for sleep.For(ctx, probeInterval) {
		_ = m.Track("the data directory", p.Write) // Fault reports the error
	}
}
