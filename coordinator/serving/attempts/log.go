// Package attempts implements the replicated log of students' attempts. A request's attempts are
// committed through Raft before the response is sent. The newest attempts are part of the
// replicated state. Older attempts are sealed into segments, which are stored as blobs and which
// each coordinator indexes locally.
//
// All courses share one log and one index. A model version reads the attempts in its Scope. DESIGN.md describes the index.
package attempts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/cachesize"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/lru"
	"cohort/dataplane/support/panics"
)

// Config holds the settings and dependencies of a Log. Each coordinator has one Log.
type Config struct {
	Dir   string          // directory for the index of sealed attempts; if empty, the index is kept in memory
	Keys  *atrest.Keyring // encryption keys for the index; nil disables encryption
	State *state.Store
	Blobs lake.Blobs
	// Propose commits a command through Raft and waits until this node has applied it. Serving reports whether this
	// node is the leader, and returns a context that is cancelled when the leadership ends.
	Propose func(ctx context.Context, env wire.Envelope) (wire.Outcome, error)
	Serving func() (context.Context, bool)
	// CaughtUp reports whether State includes all commands that were committed before this node started. If it is nil,
	// State is always considered current.
	CaughtUp func() bool
	Now      func() time.Time // this machine's clock; defaults to time.Now
	// IsIndexClean reports whether all erased students of a view have been removed from the index, so that the student
	// list needs no filter. It may be nil.
	IsIndexClean func(*state.View) bool
	// MaxIndexLag is the maximum number of sealed attempts by which the index may lag behind the log. Up to this lag,
	// requests wait for the index to catch up. Beyond it, requests fail with an error that says the index is being
	// rebuilt. 0 selects defaultMaxIndexLag.
	MaxIndexLag uint64
	Memory      cachesize.Memory
	Logger      *slog.Logger
}

// Log is the attempt log as one coordinator sees it. Record and Seal work on the leader only. They
// may be called from any goroutine; Record blocks unless Run is running.
type Log struct {
	Config
	requests chan *request
	index    index
	indexing sync.Mutex // held while the index is brought up to date
	sealing  sync.Mutex // held by Seal

	rebuilding  sync.Mutex            // held by RebuildIndex
	lost        atomic.Uint64         // cached result of index.lostCount
	updateError atomic.Pointer[error] // result of the last update of the index

	scopes     *lru.Cache[string, *loadedScope] // by the hash of the version's manifest
	selections *selectionCache
}

// Open opens the index of sealed attempts. The caller must start Run, and call Close after Run has returned.
func Open(c Config) (*Log, error) {
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.CaughtUp == nil {
		c.CaughtUp = func() bool { return true }
	}
	c.MaxIndexLag = cmp.Or(c.MaxIndexLag, defaultMaxIndexLag)

	opened, err := openIndex(c.Dir, c.Keys)
	if err != nil {
		return nil, fmt.Errorf("attempts: %w", err)
	}
	lost, err := opened.lostCount()
	if err != nil {
		return nil, fmt.Errorf("attempts: %w", errors.Join(err, opened.close()))
	}
	l := &Log{
		Config:     c,
		requests:   make(chan *request),
		index:      opened,
		scopes:     newScopeCache(),
		selections: newSelectionCache(c.Memory),
	}
	l.lost.Store(lost)
	return l, nil
}

// Close closes the index. Run must have returned.
func (l *Log) Close() error { return l.index.close() }

// Run commits the attempts passed to Record, seals the log periodically and rebuilds an outdated index, until ctx ends.
func (l *Log) Run(ctx context.Context) {
	var loops sync.WaitGroup
	loops.Go(func() { panics.Restart(ctx, l.commitRequests) })
	loops.Go(func() { panics.Restart(ctx, l.sealRegularly) })
	loops.Go(func() { panics.Restart(ctx, l.rebuildWhenOutdated) })
	loops.Wait()
}

// commit commits a command through Raft and returns the Raft index of its entry. n is the command's type. It also
// returns an error if the state machine rejects the command.
func (l *Log) commit(ctx context.Context, n wire.Number, command any) (uint64, error) {
	env, err := state.Envelope(n, command, "gateway", "")
	if err != nil {
		return 0, err
	}
	env.Time = l.Now().UnixMilli()
	out, err := l.Propose(ctx, env)
	if err != nil {
		return out.Index, err
	}
	return out.Index, out.Err()
}
