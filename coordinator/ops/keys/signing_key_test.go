package keys_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/ops/keys"
	"cohort/dataplane/atrest"
	"cohort/dataplane/storage/badblock/badblocktest"
)

func TestLoadSigningKey_AcceptsModesOfFSGroup(t *testing.T) {
	var unencrypted *atrest.Keyring
	dir := t.TempDir()
	path := filepath.Join(dir, keys.KeyFile)
	want, err := keys.LoadSigningKey(dir, unencrypted.Keys())
	if err != nil {
		t.Fatal(err)
	}
	for name, mode := range map[string]os.FileMode{dir: 0o770 | os.ModeSetgid, path: 0o660} {
		if err := os.Chmod(name, mode); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := keys.LoadSigningKey(dir, unencrypted.Keys()); err != nil || !got.Equal(want) {
		t.Fatalf("got another key or the error %v, want the same key", err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Mode().Perm(); got != 0o600 {
		t.Errorf("got mode %o, want 600", got)
	}
}

func TestLoadSigningKey_ExplainsABadBlock(t *testing.T) {
	dir := t.TempDir()
	if _, err := keys.LoadSigningKey(dir, nil); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, keys.KeyFile)
	badblocktest.Break(t, path, 0)
	if _, err := keys.LoadSigningKey(dir, nil); err == nil || !strings.Contains(err.Error(), "delete "+path) {
		t.Errorf("got %v, want the advice to delete %s", err, path)
	}
}
