package worker

import (
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestRegister_ReportsACleanStartUnlessTheProcessCrashed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := string(crashMarkerIn(dir))
		// run starts and closes a worker, and returns the marker that a crash would have left.
		run := func(after string, wantClean bool) []byte {
			c := newCluster()
			cfg := testConfig(t, c)
			cfg.DataDir = dir
			defer closeNode(t, c, startWith(t, cfg))
			if got := c.registeredAfter(time.Second).CleanStart; got != wantClean {
				t.Errorf("after %s: got a clean start = %t, want %t", after, got, wantClean)
			}
			marker, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			return marker
		}
		leave := func(marker []byte) {
			if err := os.WriteFile(path, marker, 0o600); err != nil {
				t.Fatal(err)
			}
		}

		marker := run("the loss of the disk", true)
		leave(marker)
		run("a crash", false)
		run("a graceful exit", true)
		leave([]byte("another boot ID"))
		run("a reboot", true)
	})
}
