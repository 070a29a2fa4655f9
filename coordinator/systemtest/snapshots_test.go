package systemtest

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/membership"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// attemptsOf sends a student's attempts with the given IDs.
func attemptsOf(t *testing.T, api *client.Client, student string, ids ...string) {
	t.Helper()
	for _, id := range ids {
		if _, err := api.SendAttempts(t.Context(), "", student, []wire.Attempt{{ID: id, Skill: "1", Correct: true}}); err != nil {
			t.Fatal(err)
		}
	}
}

// loggedIDs seals the attempt log and returns the IDs of all attempts, in log order.
func loggedIDs(t *testing.T, api *client.Client) string {
	t.Helper()
	segments, err := api.SealAttempts(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, s := range segments {
		err := attempts.ReadSegment(t.Context(), api.Blobs(lake.ErrNotFound), s, func(a wire.Attempt) error {
			ids = append(ids, a.ID)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return strings.Join(ids, " ")
}

func newestSnapshot(t *testing.T, place string) (backup.Location, *backup.Manifest) {
	t.Helper()
	from, err := backup.Open(t.Context(), place, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := backup.Read(t.Context(), from, "")
	if err != nil {
		t.Fatal(err)
	}
	return from, m
}

// The leader of three coordinators saves backups automatically. A new cluster of two coordinators restores a backup and
// completes the unfinished jobs.
func TestSimulatedRestore_ResumesJobsInNewCluster(t *testing.T) {
	t.Parallel()
	place := filepath.Join(t.TempDir(), "backups")
	const every = 2 * time.Minute
	var open string
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		api := w.client("person")
		if _, _, err := api.Blobs().Put(t.Context(), strings.NewReader("a blob")); err != nil {
			t.Fatal(err)
		}
		attemptsOf(t, api, "ann", "a1", "a2", "a3")
		w.startWorker("old")
		w.await("a worker that takes no tasks", time.Minute, func() bool { return api.Drain(t.Context(), "old") == nil })
		r, err := api.Submit(t.Context(), graphJob("open"))
		if err != nil {
			t.Fatal(err)
		}
		open = r.ID
		lead := func() *state.View { return w.coordinators[w.leader()].State().Read() }
		w.await("the first backup", time.Minute, func() bool { return lead().Backup() != nil })
		first := lead().Backup()
		w.await("the next backup", 2*every, func() bool { return lead().Backup().Taken > first.Taken })
		if next := lead().Backup(); next.Taken-first.Taken < every.Milliseconds() || next.To != place+"/" {
			t.Errorf("a backup after %+v: %+v", first, next)
		}
		from, m := newestSnapshot(t, place)
		defer from.Close() //nolint:errcheck // read only
		if _, err := backup.Restore(t.Context(), from, m, nil, backup.API{Client: api}, nil); code(err) != wire.CodeConflict || !strings.Contains(err.Error(), "1 jobs") {
			t.Errorf("restored over what is there: %v", err)
		}
	}, func(c *coordinator.Config) { c.Backups = backup.Schedule{To: place, Every: every} })

	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		api := w.client("person")
		from, m := newestSnapshot(t, place)
		defer from.Close() //nolint:errcheck // read only
		w.startWorker("w1")
		w.await("the worker", time.Minute, func() bool {
			nodes, err := api.Nodes(t.Context())
			return err == nil && len(nodes) == 1
		})
		r, err := backup.Restore(t.Context(), from, m, nil, backup.API{Client: api}, nil)
		if err != nil || r.StateHash != m.State.SHA256 || r.Contents != m.Contents || m.Contents.Jobs != 1 {
			t.Fatalf("restored %+v, %v, saved %+v", r, err, m)
		}
		if n, ok := w.coordinators["c1"].State().Read().Node(nil, "old"); !ok || n.Status != wire.NodeDown {
			t.Errorf("a worker of the cluster before is %+v", n)
		}
		if got := loggedIDs(t, api); got != "a1 a2 a3" {
			t.Errorf("attempts %s", got)
		}
		attemptsOf(t, api, "ann", "a2", "a4") // a2 is a duplicate
		if got := loggedIDs(t, api); got != "a1 a2 a3 a4" {
			t.Errorf("attempts %s", got)
		}
		w.await("the open job", 5*time.Minute, func() bool { return w.status(api, open).Status == wire.Done })
		w.await("both have the blob", time.Minute, func() bool { return w.hasBlob("c1", "a blob") && w.hasBlob("c2", "a blob") })
		w.awaitEqualStates()
	})
}

// A recovery turns one coordinator's data directory into a new cluster that has all the data. Planning the recovery
// does not change the directory; only Recovery.Run does.
func TestRecovery_CreatesNewClusterFromOneDataDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	own := func(c *coordinator.Config) {
		blobs, err := lake.OpenDirStore(filepath.Join(dir, "blobs"))
		if err != nil {
			t.Fatal(err)
		}
		c.Blobs, c.Own = nil, blobs
	}
	start := func() (*coordinator.Node, *client.Client) {
		n := startSingle(t, dir, longLease, own)
		return n, client.New([]string{n.Addr()}, client.Options{Actor: "tester", Patience: time.Minute})
	}
	began := time.Now()
	n, api := start()
	attemptsOf(t, api, "ann", "a1", "a2")
	had := loggedIDs(t, api)
	name := func(api *client.Client) string {
		t.Helper()
		all, err := api.Coordinators(t.Context())
		if err != nil || len(all) != 1 {
			t.Fatalf("%+v, %v", all, err)
		}
		return all[0].Cluster
	}
	old := name(api)
	api.Close()
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}

	plan := func(id string) (*membership.Recovery, error) {
		return membership.PlanRecovery(t.Context(), dir, id, nil, slog.New(slog.DiscardHandler))
	}
	if _, err := plan("c9"); code(err) != wire.CodeNotFound {
		t.Errorf("a stranger's id: %v", err)
	}
	blobs := filepath.Join(dir, "blobs")
	if err := os.Rename(blobs, blobs+".away"); err != nil {
		t.Fatal(err)
	}
	r, err := plan("")
	if err != nil || !slices.Equal(r.Missing, []string{"attempts 1 to 2"}) {
		t.Fatalf("without blobs: %+v, %v", r, err)
	}
	if err := errors.Join(r.Close(), os.RemoveAll(blobs), os.Rename(blobs+".away", blobs)); err != nil {
		t.Fatal(err)
	}
	if r, err = plan(""); err != nil {
		t.Fatal(err)
	}
	if r.ID != "c1" || r.Holds.Attempts != 2 || len(r.Lost)+len(r.Missing) > 0 || r.Written.Before(began) {
		t.Errorf("the plan is %+v", r)
	}
	if err := r.Run(); err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	n, api = start()
	defer n.Close() //nolint:errcheck // test cleanup
	defer api.Close()
	if got := name(api); got == old || got == "" {
		t.Errorf("the cluster was %q and is %q", old, got)
	}
	if got := loggedIDs(t, api); got != had || had != "a1 a2" {
		t.Errorf("attempts %q, had %q", got, had)
	}
	attemptsOf(t, api, "ann", "a3")
	if _, err := membership.PlanRecovery(t.Context(), t.TempDir(), "", nil, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "does not contain a coordinator's Raft log") {
		t.Errorf("an empty folder: %v", err)
	}
}
