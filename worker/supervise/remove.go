package supervise

import (
	"io/fs"
	"os"
	"path/filepath"
)

// RemoveDir deletes a directory in which commands have run, even if they have created read-only directories.
func RemoveDir(dir string) error {
	if os.RemoveAll(dir) == nil {
		return nil
	}
	_ = filepath.WalkDir(dir, func(p string, d fs.DirEntry, _ error) error { // RemoveAll reports what remains
		if d != nil && d.IsDir() {
			return os.Chmod(p, 0o700) //nolint:gosec // the worker owns the directory
		}
		return nil
	})
	return os.RemoveAll(dir)
}
