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
	"time"

	"cohort/dataplane/lake"
)

// Own is the local store of this coordinator. Its methods are called from several goroutines.
type Own interface {
	lake.Blobs
	// List returns the hashes that sort after the one given, in ascending order, but no more than
	// most. An empty hash stands for the beginning.
	List(after string, most int) ([]string, error)
	// Digests returns a digest of the hashes with each two-digit prefix, for the prefixes that have blobs.
	Digests() (map[string]string, error)
	Remove(hash string) error
	// Usage returns fs.ErrNotExist if there is no such blob. It is no use of the blob, as Has is.
	Usage(hash string) (lake.Usage, error)
	// RemoveUnused deletes a blob unless it was used after a time, and reports whether it did.
	RemoveUnused(hash string, before time.Time) (removed bool, err error)
}

// Copies gives access to the local store of another coordinator; client.Copies implements it. Its
// methods are called from several goroutines. The readers that Get returns check the hash.
type Copies interface {
	Has(ctx context.Context, hash string) (bool, error)
	Get(ctx context.Context, hash string) (io.ReadCloser, error)
	// Send stores a blob durably in the other coordinator's store. It calls open for each attempt
	// to read the blob's content from its beginning, and fails if that has another hash.
	Send(ctx context.Context, hash string, open func() (io.ReadCloser, error)) error
	// List returns a page of the hashes that sort after the one given, in ascending order. An empty
	// page means that there are no more.
	List(ctx context.Context, after string) ([]string, error)
	// Digests returns the result of Own.Digests. It fails if the coordinator runs a release without digests.
	Digests(ctx context.Context) (map[string]string, error)
}

// Member is a coordinator of the cluster.
type Member struct {
	ID     string
	Voter  bool
	Copies Copies // nil: its address is not known
}

// Config describes a store.
type Config struct {
	ID  string // of this coordinator
	Own Own
	// Members returns all coordinators of the cluster, this one included. It is called at the
	// beginning of each operation, from several goroutines.
	Members func() []Member
	// IsErased reports whether a blob has data of a forgotten student; nil: none has. The store does not take
	// such a blob, neither from a client nor from another coordinator, and does not give it out.
	IsErased func(hash string) bool
	Logger   *slog.Logger
}

// Store is the replicated store, seen from one coordinator. Its methods may be called from several
// goroutines.
type Store struct {
	Config
	syncing sync.Mutex // held by Sync, which may take long

	mu        sync.Mutex           // guards below
	removedAt map[string]time.Time // when Remove was called, by hash; see removalMemory
	corrupt   map[string]bool      // see IsCorrupt
	swept     time.Time            // when old entries of removedAt were last dropped
}

var _ lake.Blobs = (*Store)(nil)

// New returns a store. The caller should also call Run, which copies the blobs that this
// coordinator does not have yet.
func New(c Config) *Store {
	if c.IsErased == nil {
		c.IsErased = func(string) bool { return false }
	}
	c.Own = &refusing{c.Own, c.IsErased}
	return &Store{Config: c, removedAt: map[string]time.Time{}, corrupt: map[string]bool{}}
}

// Limits for requests to other coordinators.
const (
	queryTimeout = 2 * time.Second       // for the response whether a blob is there
	stallTimeout = 10 * time.Second      // for the next bytes of a blob, or the response that they are durable
	minGrace     = 50 * time.Millisecond // the least time for the others, once a majority has a blob
)

// Put stores a blob and returns once a majority of the voters has it. If too few of them can be
// reached, it returns a wire.Error with CodeNoLeader; the blob may then still be on some.
func (s *Store) Put(ctx context.Context, r io.Reader) (hash string, size int64, err error) {
	if hash, size, err = s.Own.Put(ctx, r); err != nil {
		return "", 0, err
	}
	if err := s.replicate(ctx, hash); err != nil {
		return "", 0, err
	}
	return hash, size, nil
}

// replicate sends a blob of this coordinator's own store to all others, and returns nil once a
// majority of the voters has it. The slower ones get as much time again, at least minGrace. After
// that their transfers are cancelled, and they copy the blob later by themselves.
func (s *Store) replicate(ctx context.Context, hash string) error {
	began, t := time.Now(), s.newVotes()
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
			if t.count(r); t.yes >= t.majority() && graceOver == nil {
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

// sendTo copies a blob from this coordinator's own store to another's, unless it is there.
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
		return guard.wrap(lake.Unverified(r)), nil // Send has the receiver check the hash, which takes most of a copy's time
	})
}

// Get opens a blob. If this coordinator does not have it, it is first copied from another one.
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

// Has reports whether the blob exists. If it does, Has also makes sure that a majority of the
// voters has it, so that the caller may rely on it as after Put.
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
		err = s.replicate(ctx, hash)
	}
	return err == nil, err
}

// fetch copies a blob to this coordinator's own store from the first other one that has it. It
// returns lake.ErrNotFound only if a majority of the voters does not have the blob, so that Put cannot
// have acknowledged it, or if all voters respond and none has a good copy. If too few respond, the error
// is a wire.Error with CodeNoLeader. Either error may also wrap ErrLost.
func (s *Store) fetch(ctx context.Context, hash string) error {
	t := s.newVotes()
	responses, stop := s.queryAll(ctx, t.others, func(ctx context.Context, c Copies) (bool, error) {
		return hasBlob(ctx, c, hash)
	})
	defer stop()
	t.yes, t.no = 0, t.yes // this coordinator does not have it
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
	if t.no >= t.majority() || corrupt > 0 && t.no+corrupt == t.voters {
		return fmt.Errorf("%w: %s: %w", lake.ErrNotFound, hash, ErrLost)
	}
	err := t.unavailable("blob " + hash + " is not on this coordinator, and too few other coordinators respond")
	if t.no+corrupt >= t.majority() {
		return fmt.Errorf("%w: %w", ErrLost, err)
	}
	return err
}

// copyFrom copies a blob from another coordinator to this one's own store.
func (s *Store) copyFrom(ctx context.Context, c Copies, hash string) error {
	ctx, guard := cancelOnStall(ctx)
	defer guard.stop()
	r, err := c.Get(ctx, hash)
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // read only
	_, _, err = s.Own.Put(ctx, guard.wrap(r))
	return err
}

// repairingReader reads a blob from this coordinator's own store. If the content turns out to be
// damaged, it replaces the blob by another coordinator's copy. Read returns lake.ErrCorrupt all the
// same, but the next reader gets the right content.
type repairingReader struct {
	io.ReadCloser
	ctx   context.Context //nolint:containedctx // that of Get, since Read has none
	store *Store
	hash  string
}

func (r *repairingReader) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if errors.Is(err, lake.ErrCorrupt) {
		_, _ = r.store.repair(r.ctx, r.hash, err) // it logs the outcome
	}
	return n, err
}
