package lake

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

// useStep is how exactly the time of a blob's last use is known. A coarser one saves writes.
const useStep = time.Minute

// Usage is how large a blob's file is and when the blob was last used, that is stored or looked for
// with Has. Reading a blob is no use: whoever reads it has found its name in a record.
type Usage struct {
	Bytes int64
	Last  time.Time
}

// Usage returns the usage of a blob. The error is fs.ErrNotExist if there is no such blob.
func (f *Folder) Usage(hash string) (u Usage, err error) {
	if !ValidHash(hash) {
		return u, fs.ErrNotExist
	}
	s, err := os.Stat(f.path(hash))
	if err != nil {
		return u, fmt.Errorf("look for blob: %w", err)
	}
	return Usage{s.Size(), s.ModTime()}, nil
}

// RemoveUnused deletes a blob unless it was used after a time, and reports whether it did. A blob that
// Has has found, or Put has stored, is there for as long after as the caller's time lies in the past.
func (f *Folder) RemoveUnused(hash string, before time.Time) (removed bool, err error) {
	f.replacing.Lock()
	defer f.replacing.Unlock()
	f.using.Lock()
	defer f.using.Unlock()
	u, err := f.Usage(hash)
	if errors.Is(err, fs.ErrNotExist) || err == nil && u.Last.After(before) {
		return false, nil
	}
	if err == nil {
		err = os.Remove(f.path(hash))
		f.digests.invalidate(hash)
	}
	return err == nil, err
}

// noteUse notes that a blob is used now.
func (f *Folder) noteUse(hash string) error {
	f.using.Lock()
	defer f.using.Unlock()
	u, err := f.Usage(hash)
	if now := time.Now(); err == nil && now.Sub(u.Last) > useStep {
		err = os.Chtimes(f.path(hash), time.Time{}, now)
	}
	return err
}

// rename gives a finished file its name. It is new then, also where it takes the place of an older one.
func (f *Folder) rename(from, to string) error {
	f.using.Lock()
	defer f.using.Unlock()
	return os.Rename(from, to)
}
