package systemtest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSnapshotCommands_RefuseRootInAnotherUsersBackups(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("changing a file's owner needs root")
	}
	dir := t.TempDir()
	blobs := filepath.Join(dir, "blobs")
	if err := errors.Join(os.Mkdir(blobs, 0o700), os.Chown(blobs, 61234, 61234)); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"save", "--addr", "127.0.0.1:1", dir}, {"prune", "--keep", "720h", dir}} {
		o := cohort(t, "", nil, append([]string{"operator", "snapshot"}, args...)...)
		if o.code == 0 || !strings.Contains(o.err, "belongs to user 61234") {
			t.Errorf("%s: got %+v, want a refusal that names the owner", args[0], o)
		}
	}
	if entries, err := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("got the entries %v (%v), want only blobs", entries, err)
	}
}
