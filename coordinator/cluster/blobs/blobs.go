// Package blobs implements a blob store that is replicated across the coordinators. Each
// coordinator has a local store that eventually holds every blob. Put returns once the blob is
// durable on a majority of the voters. The other coordinators copy the blob later, either on the
// first read or during Sync.
package blobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"cohort/dataplane/lake"
)

// Own is the local store of this coordinator. Its methods are called from several goroutines.
type Own interface {
	lake.Blobs
	// List returns up to limit hashes that sort after the given hash, in ascending order. An empty hash starts at the
	// beginning.
	List(after string, limit int) ([]string, error)
	// Digests returns, for each two-digit prefix that has blobs, a digest of the hashes with that prefix.
	Digests() (map[string]string, error)
	Remove(hash string) error
	// Usage returns a blob's size and time of last use, or fs.ErrNotExist. Unlike Has, it does not count as a use.
	Usage(hash string) (lake.Usage, error)
	// RemoveUnused deletes a blob unless it was used after the given time, and reports whether it deleted the blob.
	RemoveUnused(hash string, before time.Time) (removed bool, err error)
}

// Copies gives access to the local store of another coordinator; client.Copies implements it. Its methods are called
// from several goroutines. Get returns a reader that verifies the blob's hash.
type Copies interface {
	Has(ctx context.Context, hash string) (bool, error)
	Get(ctx context.Context, hash string) (io.ReadCloser, error)
	// Send stores a blob durably in the other coordinator's store. It calls open on each attempt to read the blob from
	// the beginning, and fails if the content does not match the hash.
	Send(ctx context.Context, hash string, open func() (io.ReadCloser, error)) error
	// List returns a page of the hashes that sort after the given hash, in ascending order. An empty page means that
	// there are no more.
	List(ctx context.Context, after string) ([]string, error)
	// Digests returns the result of Own.Digests. It fails if the coordinator runs a release without digests.
	Digests(ctx context.Context) (map[string]string, error)
}

// Member is a coordinator of the cluster.
type Member struct {
	ID     string
	Voter  bool
	Copies Copies // the member's blob store; nil if its address is unknown
}

// Config describes a store.
type Config struct {
	ID  string // this coordinator's ID
	Own Own
	// Members returns all coordinators of the cluster, this one included. It is called at the
	// beginning of each operation, from several goroutines.
	Members func() []Member
	// IsErased reports whether a blob contains data of an erased student. It may be nil. The store neither serves such
	// a blob nor accepts it from a client or another coordinator.
	IsErased  func(hash string) bool
	Leftovers Leftovers // may be nil
	Logger    *slog.Logger
}

// Store is the replicated store, seen from one coordinator. Its methods may be called from several
// goroutines.
type Store struct {
	Config
	syncing sync.Mutex   // held for the duration of Sync, which may be long
	copied  atomic.Int64 // see Copied

	mu        sync.Mutex           // guards the fields below
	removedAt map[string]time.Time // when Remove was called, by hash; see removalMemory
	corrupt   map[string]bool      // hashes of local copies that could not be repaired; see IsCorrupt
	swept     time.Time            // when old entries of removedAt were last dropped
}

var _ lake.Blobs = (*Store)(nil)

// New returns a store. The caller should also call Run, which copies the blobs that this
// coordinator does not have yet.
func New(c Config) *Store {
	if c.IsErased == nil {
		c.IsErased = func(string) bool { return false }
	}
	c.Own = &erasureFilter{c.Own, c.IsErased}
	return &Store{Config: c, removedAt: map[string]time.Time{}, corrupt: map[string]bool{}}
}

// Limits for requests to other coordinators.
const (
	queryTimeout = 2 * time.Second       // for checking whether a blob exists
	stallTimeout = 10 * time.Second      // for the next bytes of a blob, or for the acknowledgment that it is durable
	minGrace     = 50 * time.Millisecond // minimum extra time for the remaining coordinators once a majority has a blob
)

// Put stores a blob and returns once a majority of the voters has it. If too few voters are reachable, it returns a
// wire.Error with CodeNoLeader. Some coordinators may have stored the blob nevertheless.
func (s *Store) Put(ctx context.Context, r io.Reader) (hash string, size int64, err error) {
	if hash, size, err = s.Own.Put(ctx, r); err != nil {
		return "", 0, err
	}
	if err := s.replicate(ctx, hash); err != nil {
		return "", 0, err
	}
	s.liftLeftover(ctx, hash)
	return hash, size, nil
}

// replicate sends a local blob to all other coordinators, and returns nil if a majority of the voters stores it. After
// a majority has the blob, replicate waits for the slower coordinators for as long as the majority took, but at least
// minGrace. It then cancels their transfers, and they copy the blob later themselves.
func (s *Store) replicate(ctx context.Context, hash string) error {
	began := time.Now()
	t := s.newVotes()
	responses, stop := s.queryAll(ctx, t.others, func(ctx context.Context, c Copies) (bool, error) {
		return true, s.sendTo(ctx, c, hash)
	})
	defer stop()
	var graceOver <-chan time.Time
	for {
		select {
		case r, more := <-responses:
			if !more {
				return t.checkMajority("blob " + hash + " is stored on")
			}
			t.count(r)
			if t.yes >= t.majority() && graceOver == nil {
				graceOver = time.After(max(minGrace, time.Since(began)))
			}
		case <-graceOver:
			return nil
		}
	}
}

// hasBlob reports whether another coordinator has a blob in its own store.
func hasBlob(ctx context.Context, c Copies, hash string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return c.Has(ctx, hash)
}

// sendTo copies a local blob to another coordinator, unless that coordinator already has it.
func (s *Store) sendTo(ctx context.Context, c Copies, hash string) error {
	if has, err := hasBlob(ctx, c, hash); err != nil || has {
		return err
	}
	ctx, guard := cancelOnStall(ctx)
	defer guard.stop()
	return c.Send(ctx, hash, func() (io.ReadCloser, error) {
		r, err := s.Own.Get(ctx, hash)
		if err != nil {
			return nil, err
		}
		return guard.wrap(lake.Unverified(r)), nil // hashing dominates the cost of a copy, and the receiver checks the hash anyway
	})
}

// Get opens a blob. If the blob is missing locally, Get first copies it from another coordinator.
func (s *Store) Get(ctx context.Context, hash string) (io.ReadCloser, error) {
	r, err := s.Own.Get(ctx, hash)
	if errors.Is(err, lake.ErrNotFound) && lake.ValidHash(hash) && !s.IsErased(hash) {
		if err := s.fetch(ctx, hash); err != nil {
			return nil, err
		}
		r, err = s.Own.Get(ctx, hash)
	}
	if err != nil {
		return nil, err
	}
	return &repairingReader{r, ctx, s, hash}, nil
}

// Has reports whether the blob exists. If it does, Has also replicates it to a majority of the voters, so the blob is
// as durable as after Put.
func (s *Store) Has(ctx context.Context, hash string) (bool, error) {
	has, err := s.Own.Has(ctx, hash)
	if err != nil || !lake.ValidHash(hash) || s.IsErased(hash) {
		return false, err
	}
	if !has {
		err = s.fetch(ctx, hash)
	}
	if errors.Is(err, lake.ErrNotFound) {
		return false, nil
	}
	if err == nil {
		s.liftLeftover(ctx, hash)
		err = s.replicate(ctx, hash)
	}
	return err == nil, err
}

// fetch copies a blob to the local store from the first coordinator that has it.
//
// It returns lake.ErrNotFound in only two cases. Either a majority of the voters lacks the blob, so Put cannot have
// acknowledged it, or all voters respond and none has a good copy. If too few voters respond, fetch returns a
// wire.Error with CodeNoLeader. Both kinds of error may also wrap ErrLost.
func (s *Store) fetch(ctx context.Context, hash string) error {
	t := s.newVotes()
	responses, stop := s.queryAll(ctx, t.others, func(ctx context.Context, c Copies) (bool, error) {
		return hasBlob(ctx, c, hash)
	})
	defer stop()
	// This coordinator lacks the blob, so its vote is a no.
	t.no = t.yes
	t.yes = 0
	corrupt := 0
	for r := range responses {
		if r.yes {
			if r.err = s.copyFrom(ctx, r.Copies, hash); r.err == nil {
				return nil
			}
		}
		if r.Voter && errors.Is(r.err, lake.ErrCorrupt) {
			corrupt++
		}
		t.count(r)
	}
	if t.no >= t.majority() || (corrupt > 0 && t.no+corrupt == t.voters) {
		return fmt.Errorf("%w: %s: %w", lake.ErrNotFound, hash, ErrLost)
	}
	err := t.unavailable("blob " + hash + " is not on this coordinator, and too few other coordinators respond")
	if t.no+corrupt >= t.majority() {
		return fmt.Errorf("%w: %w", ErrLost, err)
	}
	return err
}

// copyFrom copies a blob from another coordinator to the local store.
func (s *Store) copyFrom(ctx context.Context, c Copies, hash string) error {
	ctx, guard := cancelOnStall(ctx)
	defer guard.stop()
	r, err := c.Get(ctx, hash)
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // read only
	_, _, err = s.Own.Put(ctx, guard.wrap(r))
	if err == nil {
		s.relistLeftover(ctx, hash)
	}
	return err
}

// repairingReader reads a blob from the local store. If the content turns out to be corrupt, it replaces the blob with
// another coordinator's copy. Read still returns lake.ErrCorrupt, but the next reader gets the correct content.
type repairingReader struct {
	io.ReadCloser
	ctx   context.Context //nolint:containedctx // the context passed to Get, because Read takes none
	store *Store
	hash  string
}

func (r *repairingReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if errors.Is(err, lake.ErrCorrupt) {
		_, _ = r.store.repair(r.ctx, r.hash, err) // repair logs the outcome
	}
	return n, err
}
