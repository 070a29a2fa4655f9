package systemtest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/dataplane/lake"
	"cohort/dataplane/mask"
)

// hasHistoryIndex reports whether this process has an index of training data open under dir. It inspects /proc, because
// the index files are unlinked.
func hasHistoryIndex(dir string) bool {
	links, _ := filepath.Glob("/proc/self/fd/*")
	return slices.ContainsFunc(links, func(link string) bool {
		target, _ := os.Readlink(link)
		return strings.HasPrefix(target, dir) && strings.HasSuffix(target, "history.tmp (deleted)")
	})
}

func TestHistory_IsIndexedOnDeployment(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		api := w.client("laptop")
		w.blobs = api.Blobs(lake.ErrNotFound, lake.ErrCorrupt)
		w.startWorker("w1")
		w.serveReKT(api)
		w.await("an index", time.Minute, func() bool { return hasHistoryIndex(w.dir) })
		if view, err := api.Student(t.Context(), "", "7"); err != nil || view.FromData == 0 {
			t.Fatalf("got %+v, %v; want answers from the training data", view, err)
		}
	}, func(c *coordinator.Config) { c.MaskKey = []byte(mask.DefaultKey) })
}
