package lake

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

// lastUseResolution is the resolution of a blob's last-use time. A coarse resolution saves writes.
const lastUseResolution = time.Minute

// Usage has the size of a blob's file and the time of the blob's last use. Put and Has count as uses. Get does not,
// because its caller got the hash from a record that already protects the blob from deletion.
type Usage struct {
	Bytes int64
	Last  time.Time
}

// Usage returns the usage of a blob. The error is fs.ErrNotExist if there is no such blob.
func (f *DirStore) Usage(hash string) (u Usage, err error) {
	if !ValidHash(hash) {
		return u, fs.ErrNotExist
	}
	s, err := os.Stat(f.path(hash))
	if err != nil {
		return u, fmt.Errorf("look for blob: %w", err)
	}
	return Usage{s.Size(), s.ModTime()}, nil
}

// RemoveUnused deletes a blob unless it was used after the given time, and reports whether it deleted the blob. Passing
// a time in the past protects blobs that Put has just stored or Has has just found.
func (f *DirStore) RemoveUnused(hash string, before time.Time) (removed bool, err error) {
	f.replacing.Lock()
	defer f.replacing.Unlock()
	f.lastUseMu.Lock()
	defer f.lastUseMu.Unlock()
	u, err := f.Usage(hash)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && u.Last.After(before)) {
		return false, nil
	}
	if err == nil {
		err = os.Remove(f.path(hash))
		f.digests.invalidate(hash)
	}
	return err == nil, err
}

// noteUse updates a blob's last-use time.
func (f *DirStore) noteUse(hash string) error {
	f.lastUseMu.Lock()
	defer f.lastUseMu.Unlock()
	u, err := f.Usage(hash)
	if now := time.Now(); err == nil && now.Sub(u.Last) > lastUseResolution {
		err = os.Chtimes(f.path(hash), time.Time{}, now)
	}
	return err
}

// rename gives a finished file its final name. The blob then counts as just used, even if it replaces an older file.
func (f *DirStore) rename(from, to string) error {
	f.lastUseMu.Lock()
	defer f.lastUseMu.Unlock()
	return os.Rename(from, to)
}
