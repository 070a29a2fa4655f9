package systemtest

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/ops/audit"
	"cohort/coordinator/wire"
)

// Each of three coordinators records every write in its audit trail exactly once, even across a restart. The cluster
// stores the head of each trail, so it detects a truncated trail, even after more lines are appended.
func TestSimulatedAuditTrail_RecordsEachWriteOnceAndDetectsTruncation(t *testing.T) {
	t.Parallel()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		attemptsOf(t, w.client("person"), "ann", "a1")
		attemptsOf(t, w.client("person"), "bob", "b1")
		api := map[string]*client.Client{}
		for k, id := range w.ids {
			api[id] = w.clientOf("person", w.addrs[k])
		}
		// recorded returns the number of ann's attempts in a coordinator's audit trail, and the hash of her ID.
		recorded := func(id string) (n int, hash string) {
			page, err := api[id].Audit(t.Context(), client.AuditQuery{Student: "ann"})
			if err != nil {
				return 0, ""
			}
			lines := page.Sums
			for _, text := range page.Lines {
				var l wire.AuditLine
				if err := json.Unmarshal(text, &l); err != nil {
					t.Fatal(err)
				}
				lines = append(lines, l)
			}
			for _, l := range lines {
				if k := slices.Index(l.Students, page.Student); l.Kind == wire.AuditWrite && k >= 0 {
					n += l.Counts[k]
				}
			}
			return n, page.Student
		}
		check := func(id string) wire.AuditCheck {
			c, err := api[id].AuditCheck(t.Context())
			if err != nil {
				return wire.AuditCheck{Faults: []wire.AuditFault{{Text: err.Error()}}}
			}
			return c
		}
		hash := ""
		for _, id := range w.ids {
			w.await(id+" has recorded ann's attempt", time.Minute, func() bool { n, _ := recorded(id); return n == 1 })
			w.await("the cluster knows the trail of "+id, 3*time.Minute, func() bool { c := check(id); return c.Head != nil && len(c.Faults) == 0 })
			_, got := recorded(id)
			if got == "" || hash != "" && got != hash {
				t.Errorf("%s names ann %q, another %s", id, got, hash)
			}
			hash = got
		}

		w.stopCoordinator("c3", false)
		files, err := filepath.Glob(filepath.Join(w.dir, "c3", "audit", "*.jsonl"))
		if err != nil || len(files) != 1 {
			t.Fatalf("%q, %v", files, err)
		}
		w.startCoordinator("c3")
		w.awaitVoter("c3")
		attemptsOf(t, w.client("person"), "ann", "a2")
		w.await("c3 has recorded both attempts", time.Minute, func() bool { n, _ := recorded("c3"); return n == 2 })
		if c := check("c3"); len(c.Faults) != 0 {
			t.Errorf("after a restart: %+v", c)
		}

		w.stopCoordinator("c3", false)
		text, err := os.ReadFile(files[0])
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(files[0], []byte(strings.SplitAfter(string(text), "\n")[0]), 0o600); err != nil {
			t.Fatal(err)
		}
		w.startCoordinator("c3")
		w.awaitVoter("c3")
		cut := func() bool {
			c := check("c3")
			return len(c.Faults) == 1 && strings.Contains(c.Faults[0].Text, "differs from the line that the cluster recorded")
		}
		w.await("the cut is noticed", time.Minute, cut)
		before := check("c3").Head.Seq
		if _, err := w.client("person").Silence(t.Context(), wire.SilenceRequest{Reason: "a line", All: true, ForMS: 1000}); err != nil {
			t.Fatal(err)
		}
		w.await("a newer head is known", 3*time.Minute, func() bool { c := check("c3"); return c.Head != nil && c.Head.Seq != before })
		if !cut() {
			t.Errorf("a newer head hides the cut: %+v", check("c3"))
		}
	})
}

// Lines that are older than the retention period are removed from the trail once they have been copied. The trail still
// verifies, and the copy has the removed lines.
func TestAuditRetention_CopiesThenRemovesOldLines(t *testing.T) {
	t.Parallel()
	place := filepath.Join(t.TempDir(), "trail")
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		api, dir := w.client("person"), filepath.Join(w.dir, "c1", "audit")
		attemptsOf(t, api, "ann", "a1")
		w.stopCoordinator("c1", false)
		trail, err := audit.Open(audit.Config{Dir: dir, Node: "c1", FileSize: 1, Key: func() []byte { return nil }, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		first := trail.Head().Seq + 1
		for _, days := range []int{9, 8, 3, 2, 1} { // each line gets its own file
			at := time.Now().AddDate(0, 0, -days).UnixMilli()
			if err := trail.Append(wire.AuditLine{Kind: wire.AuditRequest, Time: at, Who: "bob"}); err != nil {
				t.Fatal(err)
			}
		}
		if err := trail.Close(); err != nil {
			t.Fatal(err)
		}
		w.startCoordinator("c1")
		w.leader()
		check := func() wire.AuditCheck {
			c, err := api.AuditCheck(t.Context())
			if err != nil {
				return wire.AuditCheck{Faults: []wire.AuditFault{{Text: err.Error()}}}
			}
			return c
		}
		w.await("old lines are removed", 5*time.Minute, func() bool { c := check(); return c.Removed != nil && c.First == first+2 })
		if c := check(); len(c.Faults) > 0 || c.Removed.Seq != first+1 {
			t.Errorf("afterwards: %+v", c)
		}
		copies, err := filepath.Glob(filepath.Join(place, "c1", fmt.Sprintf("%020d-*.jsonl.gz", first)))
		if err != nil || len(copies) != 1 {
			t.Fatalf("copies %q, %v", copies, err)
		}
		packed, err := os.Open(copies[0])
		if err != nil {
			t.Fatal(err)
		}
		defer packed.Close() //nolint:errcheck // read only
		text, err := gzip.NewReader(packed)
		if err != nil {
			t.Fatal(err)
		}
		var line wire.AuditLine
		if err := json.NewDecoder(text).Decode(&line); err != nil || line.Seq != first || line.Who != "bob" {
			t.Errorf("the copy has %+v, %v", line, err)
		}

		files, err := filepath.Glob(filepath.Join(dir, "*.jsonl"))
		if err != nil || len(files) < 3 {
			t.Fatalf("%q, %v", files, err)
		}
		if err := os.Remove(files[0]); err != nil {
			t.Fatal(err)
		}
		if c := check(); len(c.Faults) != 1 || !strings.Contains(c.Faults[0].Text, fmt.Sprintf("lines %d to %d are missing", first+2, first+2)) {
			t.Errorf("a file that no rule removed is missing: %+v", c)
		}
	}, func(c *coordinator.Config) { c.Audit = audit.Rules{To: place, Keep: 7 * 24 * time.Hour} })
}

func TestRemovedCoordinator_HasArchivedOrMissingAuditTrail(t *testing.T) {
	t.Parallel()
	place := t.TempDir()
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		api := w.clientOf("person", w.addrs[0])
		<-time.After(30 * time.Second) // so that a regular commit is due between the archive and the removal
		for _, id := range []string{"c2", "c3"} {
			w.await(id+" has a trail", time.Minute, func() bool {
				check, err := api.ForCoordinator(id).AuditCheck(t.Context())
				return err == nil && check.Last > 0
			})
			if _, err := api.ForCoordinator(id).ArchiveAudit(t.Context()); err != nil {
				t.Fatal(err)
			}
			w.recordInTrails(api, id)
			if err := api.RemoveCoordinator(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		}
		late := wire.PutAudit{Coordinator: "c2", Head: &wire.AuditHead{Seq: 99, Hash: "late"}}
		if err := api.PutAuditHead(t.Context(), late); code(err) != wire.CodeConflict {
			t.Errorf("a head after the removal: got %v, want a conflict", err)
		}
		checks, err := api.RemovedAuditChecks(t.Context())
		if err != nil || len(checks) != 2 {
			t.Fatalf("got %+v and %v, want c2 and c3", checks, err)
		}
		if c := checks[0]; c.Archive != place || len(c.Faults) != 0 {
			t.Errorf("got %+v, want an archived trail", c)
		}
		if c := checks[1]; c.Archive != "" || len(c.Faults) != 1 {
			t.Errorf("got %+v, want a missing trail", c)
		}
		w.stopCoordinator("c2", false)
		if files, err := filepath.Glob(filepath.Join(place, "c2", "*.gz")); len(files) != 2 {
			t.Errorf("got %v and %v, want a second file with the records after the first", files, err)
		}
	}, func(c *coordinator.Config) {
		if c.ID != "c3" {
			c.Audit.To = place
		}
	})
}

// recordInTrails makes audited changes during most of the interval between two commits of a trail's head.
func (w *simCluster) recordInTrails(api *client.Client, name string) {
	w.t.Helper()
	for range 59 {
		if _, err := api.Silence(w.t.Context(), wire.SilenceRequest{Reason: name, All: true, ForMS: 1000}); err != nil {
			w.t.Fatal(err)
		}
		<-time.After(time.Second)
	}
}
