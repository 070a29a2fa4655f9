package chaos

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// Programs caches the cohort binary for the tests of one process. It builds the binary once per set of build tags,
// because linking takes as long as some of the tests.
type Programs struct {
	mu    sync.Mutex
	dir   string          // empty until the first build
	built map[string]bool // the sets of build tags that have been built
}

// Build is like the package-level Build, but reuses an earlier binary with the same tags.
func (p *Programs) Build(ctx context.Context, tags ...string) (path string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.dir == "" {
		if p.dir, err = os.MkdirTemp("", "cohort-programs-"); err != nil {
			return "", err
		}
		p.built = map[string]bool{}
	}
	key := strings.Join(tags, "-")
	dir := filepath.Join(p.dir, "with-"+key)
	if p.built[key] {
		return filepath.Join(dir, binaryName), nil
	}
	if path, err = Build(ctx, dir, tags...); err == nil {
		p.built[key] = true
	}
	return path, err
}

// Close deletes the binaries. They must no longer be running.
func (p *Programs) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	dir := p.dir
	p.dir = ""
	if dir == "" {
		return nil
	}
	return os.RemoveAll(dir)
}
