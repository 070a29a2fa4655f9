package worker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
)

// erasureFile is a file in the cache directory. It records the latest erasure of students for which the cache was
// emptied.
const erasureFile = "erased"

// cacheEraser empties the cache after students are erased, because cached shards may contain their answers. Running
// tasks fetch the shards that they need again.
type cacheEraser struct {
	dir string

	mu       sync.Mutex // guards the fields below
	followed uint64     // identifies the last erasure that was applied to the cache; 0 if there was none
	busy     bool
}

// openCacheEraser returns an eraser for the cache in dir, initialised with the last erasure applied to that cache.
func openCacheEraser(dir string) *cacheEraser {
	text, _ := os.ReadFile(filepath.Join(dir, erasureFile)) // a missing file means that no erasure was applied
	followed, _ := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
	return &cacheEraser{dir: dir, followed: followed}
}

// lastErasure returns the erasure for which the cache was last emptied.
func (e *cacheEraser) lastErasure() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.followed
}

// begin reports whether the caller should apply the erasure. If it returns true, the caller must call end.
func (e *cacheEraser) begin(erasure uint64) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if erasure == 0 || erasure == e.followed || e.busy {
		return false
	}
	e.busy = true
	return true
}

func (e *cacheEraser) end(erasure uint64, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.busy = false
	if err == nil {
		e.followed = erasure
	}
}

// clear removes all files from the cache and records the erasure in erasureFile.
func (e *cacheEraser) clear(erasure uint64) error {
	err := filepath.WalkDir(e.dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			err = os.Remove(path)
		}
		if errors.Is(err, fs.ErrNotExist) { // a task has renamed or removed its temporary file
			return nil
		}
		return err
	})
	if err == nil {
		err = os.WriteFile(filepath.Join(e.dir, erasureFile), strconv.AppendUint(nil, erasure, 10), 0o600)
	}
	if err != nil {
		return fmt.Errorf("empty the cache: %w", err)
	}
	return nil
}

// followErasure empties the cache in the background, unless the erasure was already applied. It first waits for the
// given revoked tasks to end, because they may still write to the cache. The other tasks can keep running, because
// their jobs have no data of the erased students.
func (n *Node) followErasure(ctx context.Context, erasure uint64, lost []*runningTask) {
	if !n.eraser.begin(erasure) {
		return
	}
	n.wg.Go(func() {
		for _, t := range lost {
			<-t.done
		}
		n.shards.dropIdle("")
		err := n.eraser.clear(erasure)
		n.eraser.end(erasure, err)
		if err == nil {
			n.renewSoon() // the renewal reports the empty cache
		} else if ctx.Err() == nil {
			n.log.Warn("the cache may still contain data of erased students; retrying", "error", err)
		}
	})
}
