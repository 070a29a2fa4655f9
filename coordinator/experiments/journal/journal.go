// Package journal implements a replicated log for records that are too numerous for the replicated
// state. The records are opaque to the journal; only the service that owns the journal interprets
// them. See DESIGN.md.
package journal

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cohort/coordinator/service"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// Machine is a service's state machine. It holds the records in memory and applies entries to them.
type Machine interface {
	// Apply executes an entry and reports its changes. It must depend only on the entry and the records, because every
	// new leader replays the tail. If it returns an error, it must not have changed anything.
	Apply(entry []byte, changes *Changes) (result any, err error)
	// Decode decodes a record that Encode wrote for a key. It may be called concurrently.
	Decode(key string, data []byte) (Record, error)
	// Load adds a decoded record. It is called once per key, in any order, before the first call of Apply.
	Load(r Record)
}

// Record is a value stored in a Machine. It must not be modified after it is passed to Changes.Put; an update replaces
// it with a modified copy.
type Record interface {
	// Encode returns the record's stored form, which must not be empty, and the hashes of the blobs that it references.
	Encode() (data []byte, blobs []string, err error)
}

// Journal is the journal of one service. It works only while the coordinator is the leader. Its methods may be called
// concurrently, with contexts that end when leadership is lost.
type Journal[M Machine] struct {
	core       service.Core
	name       string
	newMachine func() M

	mu      sync.Mutex    // guards the fields below
	current *index        // nil if no index is loaded
	failure error         // why the index could not be loaded, or nil
	changed chan struct{} // closed and replaced whenever current or failure changes
}

// New returns the journal with the given name. The caller must run Lead whenever the coordinator becomes the leader.
func New[M Machine](core service.Core, name string, newMachine func() M) *Journal[M] {
	return &Journal[M]{core: core, name: name, newMachine: newMachine, changed: make(chan struct{})}
}

// reloadPause is the delay before loading the index again after a failure.
const reloadPause = time.Second

// Lead loads the index, commits entries, and seals and merges segments, until ctx ends.
func (j *Journal[M]) Lead(ctx context.Context) {
	defer j.publish(nil, nil)
	for lastLogged := ""; ctx.Err() == nil; {
		x, err := loadIndex(ctx, j.core, j.name, j.newMachine())
		if err == nil {
			j.publish(x, nil)
			x.run(ctx)
			j.publish(nil, nil)
			continue
		}
		if ctx.Err() != nil {
			return
		}
		if err.Error() != lastLogged {
			lastLogged = err.Error()
			j.core.Log.Warn("a journal cannot be read; retrying", "journal", j.name, "error", err)
		}
		j.publish(nil, &wire.Error{Code: wire.CodeInternal, Message: fmt.Sprintf("read journal %s: %v", j.name, err)})
		sleep.For(ctx, reloadPause)
	}
}

func (j *Journal[M]) publish(x *index, failure error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.current = x
	j.failure = failure
	close(j.changed)
	j.changed = make(chan struct{})
}

// awaitIndex waits until a valid index is loaded, and returns it.
func (j *Journal[M]) awaitIndex(ctx context.Context) (*index, error) {
	for {
		if err := CheckNotWaiting(j.core.State.Read()); err != nil {
			return nil, err
		}
		j.mu.Lock()
		x := j.current
		failure := j.failure
		changed := j.changed
		j.mu.Unlock()
		if failure != nil || (x != nil && x.isValid()) {
			return x, failure
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// Read calls f with the machine, which has applied all acknowledged entries. Appends are blocked until f returns, so f
// should only select records. The records remain valid afterwards.
func (j *Journal[M]) Read(ctx context.Context, f func(M) error) error {
	x, err := j.awaitIndex(ctx)
	if err != nil {
		return err
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	return f(x.machine.(M))
}

// Append commits an entry and returns the result of Machine.Apply. If the description in what is not empty, the audit
// trail records it together with the caller in ctx. After an error that did not come from the machine, the entry may
// still have been committed.
func (j *Journal[M]) Append(ctx context.Context, e wire.JournalEntry, what string) (any, error) {
	x, err := j.awaitIndex(ctx)
	if err != nil {
		return nil, err
	}
	return x.submit(ctx, e, what)
}

// Series returns all bytes appended to a key's series, in order.
func (j *Journal[M]) Series(ctx context.Context, key string) ([]byte, error) {
	x, err := j.awaitIndex(ctx)
	if err != nil {
		return nil, err
	}
	return x.readSeries(ctx, key)
}

// Scrub seals the tail and rewrites the segments that contain data of deleted records or reference blobs that no record
// needs. Afterwards, the state no longer references that data or those blobs.
func (j *Journal[M]) Scrub(ctx context.Context) error {
	x, err := j.awaitIndex(ctx)
	if err != nil {
		return err
	}
	return x.scrub(ctx)
}
