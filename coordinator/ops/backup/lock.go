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

// Locks are empty files, which even a full disk has room for. A save holds a shared lock on its place, and a prune an exclusive one: each first stores its file,
// and then looks for those of others, so that of two at least one finds the other. The times of all files are by the
// clock of the place.
const (
	lockFolder = "locks/"
	saveLock   = lockFolder + "save-"
	pruneLock  = lockFolder + "prune-"

	// maxSave is the age from which the lock of a save does not count, since its process may be dead. A save that takes
	// longer fails if the place was pruned meanwhile.
	maxSave = 24 * time.Hour
	// maxPrune is the same for a prune. It is longer than pruneTime, after which a prune stops.
	maxPrune = time.Hour
	// releaseTimeout is how long it may take to remove a lock.
	releaseTimeout = 10 * time.Second
)

// ErrLocked means that a save or a prune has to wait for another process.
var ErrLocked = errors.New("another process is saving or removing snapshots in this location")

// placeLock is a lock on a place for snapshots.
type placeLock struct {
	store archive.Store
	names []string  // of its files
	taken time.Time // by the clock of the place
}

// lockPlace takes a lock of a kind, saveLock or pruneLock. The error wraps ErrLocked if another one excludes it.
func lockPlace(ctx context.Context, store archive.Store, kind string) (*placeLock, error) {
	l := &placeLock{store: store}
	if err := l.take(ctx, kind); err != nil {
		l.release(ctx)
		return nil, err
	}
	return l, nil
}

func (l *placeLock) take(ctx context.Context, kind string) error {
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
			return fmt.Errorf("%w: the lock %s dates from %s", ErrLocked, o.Name, o.Modified.UTC().Format("2006-01-02 15:04Z"))
		}
	}
	return nil
}

// add stores a file of the lock. Its name tells people whose it is.
func (l *placeLock) add(ctx context.Context, kind string) error {
	host, _ := os.Hostname() // the number of the process may be enough
	name := fmt.Sprintf("%s%s-%d-%s", kind, host, os.Getpid(), rand.Text())
	l.names = append(l.names, name)
	return l.store.Put(ctx, name, strings.NewReader(""))
}

// listOthers returns the files of other locks, and sets l.taken.
func (l *placeLock) listOthers(ctx context.Context) (others []archive.File, err error) {
	l.taken = time.Time{}
	err = l.store.ListFiles(ctx, lockFolder, func(f archive.File) {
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

// removeExpired removes the expired ones of other locks, and returns those that are there afterwards. A save whose lock
// is removed here either finds that out in confirm, or has a second one by now, which this returns.
func (l *placeLock) removeExpired(ctx context.Context, others []archive.File) ([]archive.File, error) {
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

// expired reports whether another lock does not count. One that has a text was released.
func (l *placeLock) expired(other archive.File) bool {
	limit := maxSave
	if strings.HasPrefix(other.Name, pruneLock) {
		limit = maxPrune
	}
	return other.Size > 0 || l.taken.Sub(other.Modified) > limit
}

// confirm returns an error if files that were there when the lock was taken may have been removed. Otherwise they stay
// for another maxSave.
func (l *placeLock) confirm(ctx context.Context) error {
	err := l.add(ctx, saveLock)
	if err == nil {
		_, err = l.listOthers(ctx)
	}
	return err
}

// release removes the lock. Where the login may not remove files, it gives them a text.
func (l *placeLock) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if l.store.Remove(ctx, l.names...) == nil {
		return
	}
	for _, name := range l.names {
		_ = l.store.Put(ctx, name, strings.NewReader("released\n")) // else it expires
	}
}

// lockedWriter completes a snapshot only while all files that were there at the beginning are still there.
type lockedWriter struct {
	Writer
	lock *placeLock
}

func (w lockedWriter) Put(ctx context.Context, name string, r io.Reader) error {
	if strings.HasPrefix(name, manifestFolder) {
		if err := w.lock.confirm(ctx); err != nil {
			return err
		}
	}
	return w.Writer.Put(ctx, name, r)
}
