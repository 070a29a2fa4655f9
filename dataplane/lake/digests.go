package lake

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// prefixCount is the number of directories in a DirStore: one for each first byte of a hash.
	prefixCount = 256
	// modTimeStep is an upper bound on the resolution of file modification times. Two changes to a directory that are
	// less than this far apart may leave the same modification time.
	modTimeStep = 3 * time.Second
	// digestMaxAge is the time after which a directory is read again even if it looks unchanged.
	digestMaxAge = 6 * time.Hour
)

// digestCache has the digest of each directory of a DirStore.
type digestCache struct {
	written [prefixCount]atomic.Bool // true if this process has changed the directory since it was last read

	mu   sync.Mutex
	dirs [prefixCount]dirDigest
}

type dirDigest struct {
	digest         string // empty if the directory has no blobs
	modified, read time.Time
}

// invalidate marks the digest of the blob's directory as stale. It must be called after a blob is added or removed.
func (c *digestCache) invalidate(hash string) {
	if k, err := strconv.ParseUint(hash[:2], 16, 8); err == nil {
		c.written[k].Store(true)
	}
}

// Digests summarizes which blobs the store has. It groups the hashes by their first two digits, and returns a digest for
// each group that is not empty. Two stores have equal digests for a prefix if they have the same blobs with that prefix.
// Digests reads only the directories that have changed, and also notices changes by other processes.
func (f *DirStore) Digests() (map[string]string, error) {
	f.digests.mu.Lock()
	defer f.digests.mu.Unlock()
	all := map[string]string{}
	for k := range f.digests.dirs {
		prefix := hex.EncodeToString([]byte{byte(k)})
		d := &f.digests.dirs[k]
		if f.digests.written[k].Swap(false) {
			*d = dirDigest{}
		}
		if err := d.refresh(filepath.Join(f.dir, prefix)); err != nil {
			*d = dirDigest{}
			if !errors.Is(err, fs.ErrNotExist) {
				return nil, fmt.Errorf("list blobs: %w", err)
			}
		}
		if d.digest != "" {
			all[prefix] = d.digest
		}
	}
	return all, nil
}

// refresh reads the directory, unless it is known to be unchanged.
func (d *dirDigest) refresh(dir string) error {
	now := time.Now()
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if info.ModTime().Equal(d.modified) && d.read.Sub(d.modified) > modTimeStep && now.Sub(d.read) < digestMaxAge {
		return nil
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	*d = dirDigest{modified: info.ModTime(), read: now}
	var names []byte
	for _, file := range files {
		if ValidHash(file.Name()) {
			names = append(names, file.Name()...)
		}
	}
	if len(names) > 0 {
		sum := sha256.Sum256(names)
		d.digest = hex.EncodeToString(sum[:16])
	}
	return nil
}
