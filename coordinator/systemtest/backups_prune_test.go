package systemtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/ops/backup"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
)

// Expired backups are removed soon after a reload sets a retention period.
func TestBackupRetention_RemovesExpiredBackups(t *testing.T) {
	t.Parallel()
	blobs, err := lake.OpenDirStore(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	n := startSingle(t, t.TempDir(), longLease, func(c *coordinator.Config) { c.Blobs, c.Own = nil, blobs })
	api := client.New([]string{n.Addr()}, client.Options{Actor: "tester", Patience: time.Minute})
	defer api.Close()
	place := t.TempDir()
	var names []string
	for _, id := range []string{"a1", "a2"} {
		attemptsOf(t, api, "ann", id)
		saved, err := backup.SaveTo(t.Context(), backup.API{Client: api}, place, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, saved.Name)
	}
	old := time.Now().Add(-100 * time.Hour)
	err = filepath.WalkDir(place, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Chtimes(path, old, old)
	})
	if err != nil {
		t.Fatal(err)
	}
	n.Reload(coordinator.Reloadable{Backups: backup.Schedule{To: place, Every: time.Hour, Keep: backup.MinKeep}})
	poll.Until(t, "the older one is removed", func() bool {
		from, err := backup.Open(t.Context(), place, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer from.Close() //nolint:errcheck // read only
		left, err := backup.List(t.Context(), from)
		if err != nil {
			t.Fatal(err)
		}
		return slices.Equal(left, names[1:])
	})
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}
