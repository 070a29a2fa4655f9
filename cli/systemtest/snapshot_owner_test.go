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
	for name, owned := range map[string]string{"unencrypted": "blobs", "encrypted": "key-1", "empty": "."} {
		dir := t.TempDir()
		path := filepath.Join(dir, owned)
		if err := errors.Join(os.MkdirAll(path, 0o700), os.Chown(path, 61234, 61234)); err != nil {
			t.Fatal(err)
		}
		for _, args := range [][]string{{"save", "--addr", "127.0.0.1:1", dir}, {"prune", "--keep", "720h", dir}} {
			o := cohort(t, "", nil, append([]string{"operator", "snapshot"}, args...)...)
			if o.code == 0 || !strings.Contains(o.err, "belongs to user 61234") {
				t.Errorf("%s, %s: got %+v, want a refusal that names the owner", name, args[0], o)
			}
		}
		entries, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			if entry.Name() != owned {
				t.Errorf("%s: the refused commands created %s, want no new entry", name, entry.Name())
			}
		}
	}
}
