package systemtest

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator/ops/backup"
)

func TestSnapshotPrune_RemovesOldSnapshots(t *testing.T) {
	t.Parallel()
	url, place := startCluster(t, 1).URL(), t.TempDir()+"/"
	prune := func(args ...string) outcome {
		return cohort(t, "", nil, append([]string{"operator", "snapshot", "prune", place}, args...)...)
	}
	prune("--keep", "720h").expect(t, 4, "there is no snapshot")
	prune("--keep", "4w").expect(t, 2, `--keep: "4w" is not a duration of at least 24h`)
	var names []string
	for range 2 {
		saved := cohort(t, "", nil, "operator", "snapshot", "save", place, "-q", "--addr", url)
		saved.expect(t, 0, "")
		names = append(names, strings.TrimSpace(saved.out))
		old := time.Now().Add(-1000 * time.Hour)
		err := filepath.WalkDir(place, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			return os.Chtimes(path, old, old)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range [][]string{{"--dry-run"}, nil} {
		var removed backup.Pruned
		reply := prune(append(args, "--keep", "720h", "-o", "json")...)
		if err := json.Unmarshal([]byte(reply.out), &removed); err != nil || strings.Join(removed.Snapshots, " ") != names[0] {
			t.Errorf("%v: %+v, %v", args, reply, err)
		}
	}
	if left := cohort(t, "", nil, "operator", "snapshot", "list", place, "-q"); strings.TrimSpace(left.out) != names[1] {
		t.Errorf("left are %+v, want %s", left, names[1])
	}
	prune("--keep", "720h").expect(t, 0, "removed 0 snapshots")
}
