package audit

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"cohort/coordinator/wire"
)

// errStalled means that a request's line was not written within the stall time.
var errStalled = errors.New("the disk has stalled")

// diskLock is a mutex whose holder may block on the disk. It is a channel, so that a request can give up waiting for it.
type diskLock struct {
	turn  chan struct{}             // has capacity 1, and is full while the lock is held
	since atomic.Pointer[time.Time] // when the lock was acquired; nil while it is free
}

// Lock acquires the lock.
func (d *diskLock) Lock() { d.lockBefore(nil) }

// lockBefore acquires the lock, unless timeout receives first.
func (d *diskLock) lockBefore(timeout <-chan time.Time) bool {
	select {
	case d.turn <- struct{}{}:
		d.since.Store(new(time.Now()))
		return true
	case <-timeout:
		return false
	}
}

// Unlock releases the lock. Any goroutine may call it.
func (d *diskLock) Unlock() {
	d.since.Store(nil)
	<-d.turn
}

// Stall returns an error while a write to the trail has lasted for longer than the stall time. It never waits for the disk.
func (l *Log) Stall() error {
	if l.StallTime == 0 {
		return nil
	}
	if since := l.mu.since.Load(); since != nil && time.Since(*since) >= l.StallTime {
		return fmt.Errorf("a write to the audit trail has stalled for more than %v", l.StallTime)
	}
	return nil
}

// Fault returns an error while the trail has stalled, or its latest append has failed. Requests for student data are then
// rejected. It never waits for the disk, and may be called on a nil Log.
func (l *Log) Fault() error {
	if l == nil {
		return nil
	}
	if err := l.failure.Load(); err != nil {
		return *err
	}
	return l.Stall()
}

// retryAfterFailure appends a line without content if the latest append has failed. A load balancer sends no requests while
// Fault returns an error, so nothing else might show that the disk has recovered.
func (l *Log) retryAfterFailure() {
	if l.failure.Load() != nil {
		_ = l.Append(wire.AuditLine{Kind: wire.AuditPosition, Time: time.Now().UnixMilli()}) // Fault reports the error
	}
}

// refuseIfStalled returns the result of Stall as an error for a client.
func (l *Log) refuseIfStalled() error {
	if err := l.Stall(); err != nil {
		return &wire.Error{Code: wire.CodeNoLeader, Message: fmt.Sprintf("on coordinator %s, %v", l.Node, err)}
	}
	return nil
}

// appendInTime is like Append, but waits for at most the stall time, and not at all once the trail has stalled. A write cannot
// be cancelled, so the line that meets a stall first may still be appended later. The trail then lists a response that the
// client did not get, but never omits one.
func (l *Log) appendInTime(line wire.AuditLine) error {
	if l.StallTime == 0 {
		return l.Append(line)
	}
	timeout := time.NewTimer(l.StallTime)
	defer timeout.Stop()
	if l.Stall() == nil && l.mu.lockBefore(timeout.C) {
		done := make(chan error, 1)
		go func() { done <- l.appendAndUnlock([]wire.AuditLine{line}) }() // Close waits for the lock, and thus for this write
		select {
		case err := <-done:
			return err
		case <-timeout.C:
		}
	}
	l.failures.Inc() // nothing is logged, because the log may be on the same disk
	return errStalled
}
