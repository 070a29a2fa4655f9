package blobs_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/dataplane/lake"
	"cohort/dataplane/support/host"
)

// fill writes n blobs to each site's disk, and makes the directories look an hour old.
func fill(t testing.TB, all []*site, n int) {
	t.Helper()
	for _, s := range all {
		for k := range n {
			text := fmt.Append(nil, "blob", k)
			path := s.path(string(text))
			dir := filepath.Dir(path)
			err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(path, text, 0o600), os.Chtimes(dir, time.Time{}, time.Now().Add(-time.Hour)))
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

func (s *site) path(text string) string {
	hash := lake.Hash([]byte(text))
	return filepath.Join(s.dir, hash[:2], hash)
}

// syncFrom syncs s and returns the number of hashes that the other site listed during the sync.
func (s *site) syncFrom(t testing.TB, other *site) int {
	t.Helper()
	other.listed = 0
	if err := s.store.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	return other.listed
}

func TestSync_ListsOnlyPrefixesThatDiffer(t *testing.T) {
	t.Parallel()
	for _, n := range []int{50, 500} {
		all := cluster(t, 2)
		fill(t, all, n)
		if listed := all[0].syncFrom(t, all[1]); listed != 0 {
			t.Errorf("%d equal blobs: %d hashes were listed, want 0", n, listed)
		}
		// The first site lacks three blobs: one file is deleted, one is deleted with its directory, and one was never
		// copied.
		_, _, err := all[1].Put(t.Context(), strings.NewReader("missed"))
		if err := errors.Join(err, os.Remove(all[0].path("blob7")), os.RemoveAll(filepath.Dir(all[0].path("blob8")))); err != nil {
			t.Fatal(err)
		}
		if listed := all[0].syncFrom(t, all[1]); listed > 25 {
			t.Errorf("%d blobs: %d hashes were listed for three prefixes, want at most 25", n, listed)
		}
		for _, text := range []string{"missed", "blob7", "blob8"} {
			if !all[0].holds(t, text) {
				t.Errorf("%d blobs: %s was not copied", n, text)
			}
		}
		if listed := all[0].syncFrom(t, all[1]); listed != 0 {
			t.Errorf("%d blobs after the repair: %d hashes were listed, want 0", n, listed)
		}
	}
}

func TestSync_ListsAllBlobsIfPeerRunsPreviousRelease(t *testing.T) {
	t.Parallel()
	all := cluster(t, 2)
	fill(t, all, 50)
	all[1].old = true
	if err := os.Remove(all[0].path("blob7")); err != nil {
		t.Fatal(err)
	}
	if listed := all[0].syncFrom(t, all[1]); listed != 50 || !all[0].holds(t, "blob7") {
		t.Errorf("%d hashes were listed, want 50; repaired: %t", listed, all[0].holds(t, "blob7"))
	}
}

// The test deletes a blob and restores its directory's modification time. Sync notices only if it reads the directory.
func TestSync_DoesNotReadUnchangedDirectories(t *testing.T) {
	t.Parallel()
	all := cluster(t, 2)
	fill(t, all, 5)
	all[0].syncFrom(t, all[1])
	path := all[0].path("blob1")
	dir, err := os.Stat(filepath.Dir(path))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Remove(path), os.Chtimes(filepath.Dir(path), time.Time{}, dir.ModTime())); err != nil {
		t.Fatal(err)
	}
	if listed := all[0].syncFrom(t, all[1]); listed != 0 {
		t.Errorf("%d hashes were listed, want 0", listed)
	}
}

// BenchmarkSync_Idle measures the CPU time of both coordinators, without HTTP, for comparing two equal stores.
func BenchmarkSync_Idle(b *testing.B) {
	for _, n := range []int{2000, 20_000} {
		all := cluster(b, 2)
		fill(b, all, n)
		all[0].syncFrom(b, all[1])
		for _, old := range []bool{true, false} {
			all[1].old, all[1].page = old, 1000
			b.Run(fmt.Sprintf("blobs=%d/listing=%t", n, old), func(b *testing.B) {
				began := host.CPUTime()
				for b.Loop() {
					all[0].syncFrom(b, all[1])
				}
				b.ReportMetric(float64(host.CPUTime()-began)/1e6/float64(b.N), "cpu-ms/op")
			})
		}
	}
}
