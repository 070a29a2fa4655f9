package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"cohort/cli/node"
)

// A data directory records when binaries of this feature level began using it. A restart keeps that time, but a start
// of the previous release resets it.
func TestDataDir_RecordsFirstUseByCurrentFeatureLevel(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		hold := func() time.Time {
			t.Helper()
			f, err := node.Lock(dir)
			if err != nil {
				t.Fatal(err)
			}
			if err := f.Close(); err != nil {
				t.Fatal(err)
			}
			<-time.After(time.Hour) // simulated time
			return f.Since
		}
		first := hold()
		if again := hold(); !again.Equal(first) || first.IsZero() {
			t.Errorf("used since %v, after a restart since %v", first, again)
		}
		for _, text := range []string{
			fmt.Sprintln(os.Getpid()), // without a feature level
			"123                \nlevel 4 since 5\n",
			"123                \nlevel 5 sin",
		} {
			if err := os.WriteFile(filepath.Join(dir, "lock"), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			if since := hold(); since.UnixMilli() != began.UnixMilli() {
				t.Errorf("after %q: used since %v, want %v", text, since, began)
			}
		}
	})
}
