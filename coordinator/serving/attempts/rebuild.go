package attempts

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable"
)

// RebuildIndex makes the index anew from the segments, in a new file, so that nothing is left of students whom
// these do not have any more. The index can be used meanwhile.
func (l *Log) RebuildIndex(ctx context.Context) error {
	l.rebuilding.Lock()
	defer l.rebuilding.Unlock()
	next, err := l.index.begin()
	if err != nil {
		return fmt.Errorf("rebuild the index of attempts: %w", err)
	}
	v := l.State.Read()
	err = l.addSegments(ctx, next, v) // may take long, and holds up nobody
	if err == nil {
		err = next.setLostCount(v.AttemptLog().Lost)
	}
	if err == nil {
		err = l.replaceIndex(ctx, next)
	}
	if err == nil {
		l.lost.Store(v.AttemptLog().Lost)
	}
	if err = errors.Join(err, next.close()); err != nil {
		return fmt.Errorf("rebuild the index of attempts: %w", err)
	}
	return nil
}

// replaceIndex adds to next what it lacks of the index, and puts it in the index's place.
func (l *Log) replaceIndex(ctx context.Context, next index) error {
	l.sealing.Lock()
	defer l.sealing.Unlock()
	l.indexing.Lock()
	defer l.indexing.Unlock()
	v := l.State.Read()
	if err := l.addSegments(ctx, next, v); err != nil {
		return err
	}
	if key := v.AuditKey(); key != nil {
		if err := next.maskWith(key); err != nil {
			return err
		}
	}
	// A request may be about to read what the index has, also of a segment that could not be committed.
	through, err := l.index.through()
	if err != nil {
		return err
	}
	var rest []wire.Attempt
	for _, a := range v.AttemptTail(0) {
		if a.Seq <= through {
			rest = append(rest, a)
		}
	}
	if err := l.addToIndex(next, rest); err != nil {
		return err
	}
	return l.index.swap(next)
}

// newSuffix ends the name of a file that is to take the place of the index.
const newSuffix = ".new"

func (f *fileIndex) begin() (index, error) {
	if err := os.RemoveAll(f.path + newSuffix); err != nil {
		return nil, err
	}
	next, err := openFileIndex(f.path+newSuffix, f.keys)
	if err != nil {
		return nil, err
	}
	next.db.NoSync = true // until it is complete
	return next, nil
}

func (f *fileIndex) swap(next index) error {
	with, ok := next.(*fileIndex)
	if !ok {
		return fmt.Errorf("an on-disk index cannot be swapped with %T", next)
	}
	f.replacing.Lock()
	defer f.replacing.Unlock()
	if err := with.db.Sync(); err != nil {
		return err
	}
	with.db.NoSync = false
	if err := os.Rename(with.path, f.path); err != nil {
		return err
	}
	f.db, f.cipher, with.db, with.cipher = with.db, with.cipher, f.db, f.cipher
	return durable.SyncFolder(filepath.Dir(f.path))
}

func (m *memoryIndex) begin() (index, error) { return newMemoryIndex(), nil }

func (m *memoryIndex) swap(next index) error {
	with, ok := next.(*memoryIndex)
	if !ok {
		return fmt.Errorf("an in-memory index cannot be swapped with %T", next)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.newest, m.ids, m.entries, m.maskKey = with.newest, with.ids, with.entries, with.maskKey // nobody uses the other any more
	return nil
}
