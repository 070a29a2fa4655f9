package systemtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/poll"
)

// keeper starts a single coordinator with its own blob store in dir.
func keeper(t *testing.T, dir string, change ...func(*coordinator.Config)) (*coordinator.Node, *client.Client) {
	t.Helper()
	n := startSingle(t, dir, longLease, append(change, func(c *coordinator.Config) {
		c.Own, c.Blobs = c.Blobs.(*lake.DirStore), nil
		if c.Retention == (wire.Retention{}) {
			c.Retention = wire.Retention{Grace: time.Hour}
		}
	})...)
	t.Cleanup(func() { _ = n.Close() }) // the test may have closed the node already
	return n, client.New([]string{n.Addr()}, client.Options{})
}

// upload stores text as a blob, marks it as last used a day ago, and returns its path.
func upload(t *testing.T, api *client.Client, dir, text string) (path string) {
	t.Helper()
	hash, _, err := api.Blobs().Put(t.Context(), strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return backdate(t, dir, hash)
}

// backdate marks a blob as last used a day ago.
func backdate(t *testing.T, dir, hash string) (path string) {
	t.Helper()
	path = filepath.Join(dir, "blobs", hash[:2], hash)
	dayAgo := time.Now().Add(-24 * time.Hour)
	if err := os.Chtimes(path, dayAgo, dayAgo); err != nil {
		t.Fatal(err)
	}
	return path
}

func stoppedJob(t *testing.T, api *client.Client, name string) string {
	t.Helper()
	r, err := api.Submit(t.Context(), graphJob(name))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := api.Stop(t.Context(), r.ID, wire.StopRequest{}); err != nil {
		t.Fatal(err)
	}
	return r.ID
}

func isThere(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// If a coordinator stops after a deletion is committed but before the files are removed, it removes them after the
// restart. It removes nothing while a backup is in progress.
func TestRetention_RemovesUnreferencedFilesAfterRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n, api := keeper(t, dir)
	stays, goes := stoppedJob(t, api, "stays"), stoppedJob(t, api, "goes")
	unneeded, _, err := api.Blobs().Put(t.Context(), strings.NewReader("of nobody"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := api.DeleteJob(t.Context(), goes, wire.DeleteRequest{}); err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	old := backdate(t, dir, unneeded) // backdated while the node is down, so only the sweep after the restart can remove it
	n, api = keeper(t, dir)
	fresh, _, err := api.Blobs().Put(t.Context(), strings.NewReader("just uploaded"))
	if err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the file is deleted after a restart", func() bool { return !isThere(old) })
	snapshot, err := api.Snapshot(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_ = snapshot.Close() // the test only needs the backup to have begun
	old = upload(t, api, dir, "of nobody")
	if _, err := api.Clean(t.Context(), wire.CleanRequest{}); code(err) != wire.CodeConflict || !isThere(old) {
		t.Errorf("during a backup: %v", err)
	}
	if err := api.NoteBackup(t.Context(), wire.Backup{Taken: 1, Index: 1, To: "x"}); err != nil {
		t.Fatal(err)
	}
	if r, err := api.Clean(t.Context(), wire.CleanRequest{DryRun: true}); err != nil || r.Files != 1 || r.Fresh != 1 || !isThere(old) {
		t.Errorf("a dry run: %+v, %v", r, err)
	}
	if r, err := api.Clean(t.Context(), wire.CleanRequest{}); err != nil || r.Files != 1 || isThere(old) {
		t.Errorf("%+v, %v", r, err)
	}
	if has, err := api.Blobs().Has(t.Context(), fresh); !has || err != nil {
		t.Errorf("what was just uploaded: %t, %v", has, err)
	}
	if _, ok := n.State().Read().Job(nil, stays); !ok {
		t.Error("a job is gone that no rule names")
	}
}
