package systemtest

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/wire"
)

// appendAuditFiles adds one file for each age, in days, to the audit trail of a stopped coordinator. Each file has one
// line. It returns the files' paths.
func appendAuditFiles(w *simCluster, id string, ages ...int) []string {
	w.t.Helper()
	dir := filepath.Join(w.dir, id, "audit")
	trail, err := audit.Open(audit.Config{Dir: dir, Node: id, FileSize: 1, Key: func() []byte { return nil }, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		w.t.Fatal(err)
	}
	var paths []string
	for _, days := range ages {
		line := wire.AuditLine{Kind: wire.AuditRequest, Time: time.Now().AddDate(0, 0, -days).UnixMilli(), Who: "bob"}
		if err := trail.Append(line); err != nil {
			w.t.Fatal(err)
		}
		paths = append(paths, filepath.Join(dir, fmt.Sprintf("%020d.jsonl", trail.Head().Seq)))
	}
	if err := trail.Close(); err != nil {
		w.t.Fatal(err)
	}
	return paths
}

func watchCorruptFiles(c *coordinator.Config) {
	c.Rules = []jobfile.AlertRule{{Name: jobfile.WhenFileCorrupt, When: jobfile.WhenFileCorrupt}}
}

// awaitIncidents waits until c1 knows the given number of open incidents.
func awaitIncidents(w *simCluster, want int) {
	w.t.Helper()
	w.await(fmt.Sprint(want, " open incidents"), wire.CorruptSnapshotNotice+5*time.Minute, func() bool {
		return len(w.coordinators["c1"].State().Read().OpenAlerts(nil)) == want
	})
}

func isRemoved(path string) bool {
	_, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

func TestCorruptFile_AuditRetentionContinuesAndAlerts(t *testing.T) {
	t.Parallel()
	archive := t.TempDir()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		api := w.client("person")
		w.stopCoordinator("c1", false)
		files := appendAuditFiles(w, "c1", 10, 9, 8, 3, 2)
		corrupt := files[1]
		intact, err := os.ReadFile(corrupt)
		if err := errors.Join(err, os.WriteFile(corrupt, make([]byte, len(intact)), 0o600)); err != nil {
			t.Fatal(err)
		}
		w.startCoordinator("c1")
		w.await("the expired files around the corrupt file are removed", 5*time.Minute, func() bool { return isRemoved(files[0]) && isRemoved(files[2]) })
		for k, want := range []int{1, 0, 1, 1} {
			pattern := filepath.Join(archive, "c1", filepath.Base(files[k])[:20]+"-*")
			if copies, _ := filepath.Glob(pattern); len(copies) != want {
				t.Errorf("file %d: got the copies %q, want %d", k, copies, want)
			}
		}
		awaitIncidents(w, 1)
		checkup, err := api.MachineCheckup(t.Context())
		if want := []string{filepath.Base(corrupt)}; err != nil || !slices.Equal(checkup.UnreadableAuditFiles, want) {
			t.Errorf("got the unreadable files %q, %v; want %q", checkup.UnreadableAuditFiles, err, want)
		}

		// The restored file expires too, and the trail verifies again.
		if err := os.WriteFile(corrupt, intact, 0o600); err != nil {
			t.Fatal(err)
		}
		awaitIncidents(w, 0)
		w.await("the restored file is removed", 5*time.Minute, func() bool { return isRemoved(corrupt) })
		if check, err := api.AuditCheck(t.Context()); err != nil || len(check.Faults) > 0 {
			t.Errorf("got the faults %+v, %v; want none", check.Faults, err)
		}
	}, watchCorruptFiles, func(c *coordinator.Config) { c.Audit = audit.Rules{To: archive, Keep: 7 * 24 * time.Hour} })
}

func TestCorruptFile_AlertsIfAuditHeadIsUnreadable(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.await("a head is committed", 5*time.Minute, func() bool {
			_, ok := w.coordinators["c1"].State().Read().AuditTrail("c1")
			return ok
		})
		w.stopCoordinator("c1", false)
		appendAuditFiles(w, "c1", 0)
		first := filepath.Join(w.dir, "c1", "audit", fmt.Sprintf("%020d.jsonl", 1))
		const tooLong = 17 << 20 // reading a line of this many bytes fails
		if err := errors.Join(os.Truncate(first, 0), os.Truncate(first, tooLong)); err != nil {
			t.Fatal(err)
		}
		w.startCoordinator("c1")
		awaitIncidents(w, 1)
	}, watchCorruptFiles)
}

func TestCorruptFile_SnapshotIsReplacedAndAlerts(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		attemptsOf(t, w.client("person"), "ann", "a1")
		if err := compactLog(t.Context(), w.coordinators["c1"]); err != nil {
			t.Fatal(err)
		}
		snapshots, _ := filepath.Glob(filepath.Join(w.dir, "c1", "raft", "snapshots", "*", "state.bin"))
		if len(snapshots) != 1 {
			t.Fatalf("got the snapshots %q, want one", snapshots)
		}
		if err := os.Truncate(snapshots[0], 10); err != nil {
			t.Fatal(err)
		}
		w.addCoordinator("c2")
		awaitIncidents(w, 1)
		awaitIncidents(w, 0)
	}, watchCorruptFiles)
}
