package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"cohort/dataplane/storage/archive"
)

// A save holds a shared lock on the backup location, and a prune holds an exclusive lock. A lock is an empty file, so
// it can be created even on a full disk. Each process first creates its lock file and then lists the other locks, so at
// least one of two concurrent processes sees the other. All times are file modification times, which come from the
// location's clock.
const (
	lockDir   = "locks/"
	saveLock  = lockDir + "save-"
	pruneLock = lockDir + "prune-"

	// saveLockExpiry is the age at which a save's lock expires, since its process may have died. A save that outlives its lock
	// fails if the location was pruned in the meantime.
	saveLockExpiry = 24 * time.Hour
	// pruneLockExpiry is the age at which a prune's lock expires. It exceeds pruneTime, so a prune stops before its lock
	// expires.
	pruneLockExpiry = time.Hour
	// releaseTimeout limits the time spent releasing a lock.
	releaseTimeout = 10 * time.Second
)

// ErrLocked means that a save or a prune has to wait for another process.
var ErrLocked = errors.New("another process is saving or removing snapshots in this location")

// locationLock is a lock on a backup location.
type locationLock struct {
	store archive.Store
	names []string  // names of the lock's files
	taken time.Time // when the lock was taken, by the location's clock
}

// lockLocation takes a lock of the given kind, saveLock or pruneLock. The error wraps ErrLocked if a conflicting lock is
// held.
func lockLocation(ctx context.Context, store archive.Store, kind string) (*locationLock, error) {
	l := &locationLock{store: store}
	if err := l.take(ctx, kind); err != nil {
		l.release(ctx)
		return nil, err
	}
	return l, nil
}

func (l *locationLock) take(ctx context.Context, kind string) error {
	if err := l.add(ctx, kind); err != nil {
		return err
	}
	others, err := l.listOthers(ctx)
	if err == nil && kind == pruneLock {
		others, err = l.removeExpired(ctx, others)
	}
	if err != nil {
		return err
	}
	for _, o := range others {
		if !l.expired(o) && (kind == pruneLock || strings.HasPrefix(o.Name, pruneLock)) {
			return fmt.Errorf("%w: the lock %s was taken at %s", ErrLocked, o.Name, o.Modified.UTC().Format("2006-01-02 15:04Z"))
		}
	}
	return nil
}

// add creates a lock file. Its name includes the host and process ID, so that an operator can find the owner.
func (l *locationLock) add(ctx context.Context, kind string) error {
	host, _ := os.Hostname() // on error, the name identifies the owner by process ID only
	name := fmt.Sprintf("%s%s-%d-%s", kind, host, os.Getpid(), rand.Text())
	l.names = append(l.names, name)
	return l.store.Put(ctx, name, strings.NewReader(""))
}

// listOthers returns the files of other locks, and sets l.taken.
func (l *locationLock) listOthers(ctx context.Context) (others []archive.File, err error) {
	l.taken = time.Time{}
	err = l.store.ListFiles(ctx, lockDir, func(f archive.File) {
		if f.Name == l.names[0] {
			l.taken = f.Modified
		} else if !slices.Contains(l.names, f.Name) {
			others = append(others, f)
		}
	})
	if err == nil && l.taken.IsZero() {
		err = fmt.Errorf("the lock %s expired and was removed, or the storage does not report its modification time", l.names[0])
	}
	return others, err
}

// removeExpired removes the expired locks in others, and returns the other processes' locks that remain. Removal is
// safe even if the lock's owner is still saving: either the owner's later call of confirm fails, or confirm has already
// created a second lock file, which removeExpired then returns.
func (l *locationLock) removeExpired(ctx context.Context, others []archive.File) ([]archive.File, error) {
	var expired []string
	for _, o := range others {
		if l.expired(o) {
			expired = append(expired, o.Name)
		}
	}
	if err := l.store.Remove(ctx, expired...); err != nil {
		return nil, err
	}
	return l.listOthers(ctx)
}

// expired reports whether another lock has expired or was released. A non-empty lock file marks a released lock.
func (l *locationLock) expired(other archive.File) bool {
	limit := saveLockExpiry
	if strings.HasPrefix(other.Name, pruneLock) {
		limit = pruneLockExpiry
	}
	return other.Size > 0 || l.taken.Sub(other.Modified) > limit
}

// confirm returns an error if a prune may have removed files that existed when the lock was taken. Otherwise it renews
// the lock, which protects those files for another saveLockExpiry.
func (l *locationLock) confirm(ctx context.Context) error {
	err := l.add(ctx, saveLock)
	if err == nil {
		_, err = l.listOthers(ctx)
	}
	return err
}

// release removes the lock files. If the credentials do not permit removal, it marks the files as released by writing
// to them.
func (l *locationLock) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if l.store.Remove(ctx, l.names...) == nil {
		return
	}
	for _, name := range l.names {
		_ = l.store.Put(ctx, name, strings.NewReader("released\n")) // on error, the lock expires eventually
	}
}

// lockedWriter confirms its lock before it writes a manifest, so that a snapshot never references pruned files.
type lockedWriter struct {
	Writer
	lock *locationLock
}

func (w lockedWriter) Put(ctx context.Context, name string, r io.Reader) error {
	if strings.HasPrefix(name, manifestDir) {
		if err := w.lock.confirm(ctx); err != nil {
			return err
		}
	}
	return w.Writer.Put(ctx, name, r)
}
