// Package badblocktest gives a file a bad block, so that the kernel fails its reads with EIO.
package badblocktest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// Break replaces a file with a symbolic link to a read-only copy in which one block of badblock.Size bytes cannot be
// read. It skips the test unless the process may mount a FUSE file system. The copy must not be memory-mapped, because
// this process serves it.
func Break(t *testing.T, path string, block int) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	broken := filepath.Join(t.TempDir(), "broken")
	if err := os.WriteFile(broken, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	mountFile(t, broken, content, block)
	if err := errors.Join(os.Remove(path), os.Symlink(broken, path)); err != nil {
		t.Fatal(err)
	}
}
