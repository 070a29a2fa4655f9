package backup_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/ops/backup"
)

func TestOwnedDirs_AreTheBackupsOrElseTheLocation(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ dirs, want []string }{
		"empty":         {want: []string{"."}},
		"new volume":    {dirs: []string{"lost+found"}, want: []string{"."}},
		"unencrypted":   {dirs: []string{"blobs", "locks"}, want: []string{"blobs"}},
		"without blobs": {dirs: []string{"parts", "snapshots"}, want: []string{"parts", "snapshots"}},
		"encrypted":     {dirs: []string{"key-1", "key-2"}, want: []string{"key-1", "key-2"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			location := t.TempDir()
			for _, dir := range c.dirs {
				if err := os.Mkdir(filepath.Join(location, dir), 0o700); err != nil {
					t.Fatal(err)
				}
			}
			var want []string
			for _, dir := range c.want {
				want = append(want, filepath.Join(location, dir))
			}
			if diff := cmp.Diff(want, backup.OwnedDirs(location)); diff != "" {
				t.Errorf("directories (-want +got):\n%s", diff)
			}
		})
	}
}

func TestOwnedDirs_OmitFilesBucketsAndNewDirectories(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "backup.zip")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, location := range []string{file, "s3://school/backup", filepath.Join(t.TempDir(), "new")} {
		if got := backup.OwnedDirs(location); len(got) > 0 {
			t.Errorf("%s: got the directories %q, want none", location, got)
		}
	}
}
