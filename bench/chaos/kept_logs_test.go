package chaos

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// keptHashes holds the hash of the state after each stored Raft log, by the path of its archive. The hashes never change. A new
// archive's hash comes from running this test at the commit that has recorded the archive.
const keptHashes = "testdata/replayed.json"

// A coordinator that replays an old log must reach the state that its peers have reached with the old release.
func TestStoredLogs_ReplayToRecordedHashes(t *testing.T) {
	t.Parallel()
	var want map[string]string
	text, err := os.ReadFile(keptHashes)
	if err == nil {
		err = json.Unmarshal(text, &want)
	}
	if err != nil {
		t.Fatal(err)
	}
	archives, err := filepath.Glob("testdata/*/level-*.tar.gz")
	if err != nil || len(archives) < len(want) {
		t.Fatalf("found %d archives, want %d (error: %v)", len(archives), len(want), err)
	}
	for _, archive := range archives {
		name := strings.TrimPrefix(archive, "testdata/")
		t.Run(name, func(t *testing.T) {
			// An erasure has shortened the logs of the courses, and Raft has shortened the long log of level 3.
			isWhole := strings.HasPrefix(name, "directories/") && !strings.HasSuffix(name, "/level-3.tar.gz")
			if got := replayLog(t, archive, isWhole); got != want[name] {
				t.Errorf("hash after the replay = %s, want %q", got, want[name])
			}
		})
	}
}

// replayLog applies an archive's Raft log from its first entry or from its snapshot, and returns the hash of the state.
func replayLog(t *testing.T, archive string, fromFirstEntry bool) string {
	t.Helper()
	dir := t.TempDir()
	if err := unpackDirs(archive, dir); err != nil {
		t.Fatal(err)
	}
	raftDir := filepath.Join(dir, "c1", "raft")
	if fromFirstEntry {
		if err := os.RemoveAll(filepath.Join(raftDir, "snapshots")); err != nil {
			t.Fatal(err)
		}
	}
	replayed, err := consensus.OpenSurvivor(raftDir, false, nil, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer replayed.Close() //nolint:errcheck // read only
	checkStoredResults(t, replayed.State.Read())
	return replayed.State.Read().Hash()
}

// checkStoredResults checks that the results of an old release fit wire.JobResult, whose decoding drops a field that does not fit.
func checkStoredResults(t *testing.T, v *state.View) {
	t.Helper()
	for _, j := range v.Jobs(nil, 0) {
		for _, s := range v.Stages(nil, j.ID) {
			if len(s.Result) == 0 {
				continue
			}
			if err := json.Unmarshal(s.Result, &wire.JobResult{}); err != nil {
				t.Errorf("the result of stage %s of job %s does not fit its type: %v", s.Name, j.ID, err)
			}
		}
	}
}
