package chaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cohort/coordinator/wire"
	"cohort/dataplane/support/tiertest"
)

// keptSnapshots is the directory that holds one small snapshot for each feature level since level 5. Each snapshot has
// a JSON file of its expected contents. Existing snapshots are never regenerated. To add a snapshot for a new level,
// run the test below with COHORT_UPDATE=1 at the level's last commit. If the previous release's snapshot is missing,
// the same command saves it with that release's binary.
const keptSnapshots = "testdata/snapshots"

// Each stored snapshot can be restored completely, and the restored model serves requests.
func TestRestore_AcceptsSnapshotsOfEveryRelease(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	newest := filepath.Join(keptSnapshots, fmt.Sprintf("level-%d.zip", wire.FeatureLevel))
	previous := filepath.Join(keptSnapshots, fmt.Sprintf("level-%d.zip", wire.FeatureLevel-1))
	oldest := filepath.Join(keptSnapshots, "level-5.zip")
	if _, err := os.Stat(newest); err != nil && os.Getenv("COHORT_UPDATE") != "" {
		keepSnapshot(t, binary(t), newest)
	}
	if _, err := os.Stat(previous); err != nil {
		if os.Getenv("COHORT_UPDATE") == "" {
			t.Fatalf("the previous release has no snapshot: %v; run this test with COHORT_UPDATE=1", err)
		}
		keepSnapshot(t, binaryBefore(t), previous)
	}
	all, err := filepath.Glob(keptSnapshots + "/*.zip")
	if err != nil || len(all) == 0 {
		t.Fatalf("%s: %v, %v", keptSnapshots, all, err)
	}
	for _, path := range all {
		t.Run(filepath.Base(path), func(t *testing.T) {
			if path != newest && path != previous && path != oldest {
				tiertest.SkipRepetition(t, "the oldest and the newest snapshots")
			}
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
			var level int
			_, err = fmt.Sscanf(filepath.Base(path), "level-%d.zip", &level)
			s.must(err)
			if level < wire.FeatureLevel {
				s.finishUpgradeFrom(level)
			}
			got := withoutLaterRuns(s.contents(), had)
			if d := cmp.Diff(withoutWording(had), withoutWording(got)); d != "" {
				t.Errorf("the restored contents differ (-want +got):\n%s", d)
			}
			s.wantNoLoggedErrors()
		})
	}
}

// withoutLaterRuns omits the jobs that the restored schedule has started. The schedule catches up on a run that became
// due after the snapshot was saved.
func withoutLaterRuns(contents, saved map[string]string) map[string]string {
	scheduledRun := regexp.MustCompile(`^job nightly-\d{8}T\d{4}Z$`)
	kept := maps.Clone(contents)
	maps.DeleteFunc(kept, func(key, _ string) bool { return saved[key] == "" && scheduledRun.MatchString(key) })
	return kept
}

// heldBy returns the path of the JSON file with a snapshot's expected contents.
func heldBy(path string) string { return strings.TrimSuffix(path, ".zip") + ".json" }

// keepSnapshot populates a small cluster that runs the given binary, and saves its snapshot and its expected contents.
func keepSnapshot(t *testing.T, program, path string) {
	t.Helper()
	s := newSiteOf(t, program, Layout{Coordinators: 1, Workers: 2})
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
