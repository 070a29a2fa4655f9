package chaos

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cohort/coordinator/wire"
)

// keptSnapshots are a small snapshot of each feature level since 5, and beside each what its
// cluster held. They are never made again. That of a new level is written by this test, run with
// COHORT_UPDATE=1 by the last commit of the level.
const keptSnapshots = "testdata/snapshots"

// A snapshot of every release since there are snapshots opens, whole, and its model answers.
func TestSnapshotsOfEveryReleaseOpen(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	newest := filepath.Join(keptSnapshots, fmt.Sprintf("level-%d.zip", wire.FeatureLevel))
	if _, err := os.Stat(newest); err != nil && os.Getenv("COHORT_UPDATE") != "" {
		keepSnapshot(t, newest)
	}
	all, err := filepath.Glob(keptSnapshots + "/*.zip")
	if err != nil || len(all) == 0 {
		t.Fatalf("%s: %v, %v", keptSnapshots, all, err)
	}
	for _, path := range all {
		t.Run(filepath.Base(path), func(t *testing.T) {
			had := map[string]string{}
			text, err := os.ReadFile(heldBy(path))
			if err == nil {
				err = json.Unmarshal(text, &had)
			}
			if err != nil {
				t.Fatal(err)
			}
			s := newSiteOf(t, binary(t), Layout{Coordinators: 1, Workers: 2})
			s.do("operator", "snapshot", "restore", path)
			s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
			s.holds(had)
		})
	}
}

// heldBy is the file that says what the cluster of a snapshot held.
func heldBy(path string) string { return strings.TrimSuffix(path, ".zip") + ".json" }

// keepSnapshot makes a small cluster and saves it.
func keepSnapshot(t *testing.T, path string) {
	t.Helper()
	s := newSiteOf(t, binary(t), Layout{Coordinators: 1, Workers: 2})
	s.simulateFew(5, 30)
	s.fill()
	s.track()
	s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
	text, err := json.MarshalIndent(s.contents(), "", "  ")
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err == nil {
		err = os.WriteFile(heldBy(path), append(text, '\n'), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.do("operator", "snapshot", "save", path)
	s.Close()
}
