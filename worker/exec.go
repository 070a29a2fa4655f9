package worker

import (
	"fmt"
	"os"
	"path/filepath"

	"cohort/worker/supervise"
)

// clearExec cleans up after a worker that was killed: it kills the leftover processes of exec stages and deletes their
// files. It returns the absolute path of the directory for exec stages, which may not exist yet.
func clearExec(dataDir string) (string, error) {
	data, err := filepath.Abs(dataDir)
	if err != nil {
		return "", fmt.Errorf("worker: data directory: %w", err)
	}
	dir := filepath.Join(data, "exec")
	if _, err := os.Lstat(dir); err != nil {
		return dir, nil //nolint:nilerr // there is nothing to clear
	}
	supervise.Sweep(dir)
	leftovers, _ := os.ReadDir(dir) // RemoveDir reports an unreadable directory
	for _, entry := range leftovers {
		supervise.UnlinkShortPath(filepath.Join(dir, entry.Name()))
	}
	if err := supervise.RemoveDir(dir); err != nil {
		return "", fmt.Errorf("worker: cannot clear the directory for exec stages: %w", err)
	}
	return dir, nil
}
