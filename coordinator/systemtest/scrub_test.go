package systemtest

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
)

// sealedSegment stores an attempt, seals it, and returns the segment's hash.
func sealedSegment(t *testing.T, api *client.Client) string {
	t.Helper()
	attemptsOf(t, api, "ann", "a1")
	segments, err := api.SealAttempts(t.Context(), 0)
	if err != nil || len(segments) != 1 {
		t.Fatalf("got segments %v, %v, want one", segments, err)
	}
	return segments[0].Hash
}

func (w *simCluster) blobPath(id, hash string) string {
	return filepath.Join(w.dir, id, "blobs", hash[:2], hash)
}

// awaitGoodCopies waits until all coordinators have a good copy of a blob, and returns its content.
func (w *simCluster) awaitGoodCopies(hash string) (content []byte) {
	w.t.Helper()
	w.await("good copies of "+hash, 2*time.Minute, func() bool {
		return !slices.ContainsFunc(w.ids, func(id string) bool {
			content, _ = os.ReadFile(w.blobPath(id, hash))
			return lake.Hash(content) != hash
		})
	})
	return content
}

// removeBlob deletes a blob on the given coordinators, and returns its content.
func (w *simCluster) removeBlob(hash string, ids ...string) []byte {
	w.t.Helper()
	content := w.awaitGoodCopies(hash)
	for _, id := range ids {
		if err := os.Remove(w.blobPath(id, hash)); err != nil {
			w.t.Fatal(err)
		}
	}
	return content
}

func (w *simCluster) corruptBlob(hash string, ids ...string) {
	w.t.Helper()
	for _, id := range ids {
		if err := os.WriteFile(w.blobPath(id, hash), bytes.Repeat([]byte("x"), 40), 0o600); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *simCluster) awaitAlert(rule string, firing bool, within time.Duration) {
	w.t.Helper()
	w.await("a change of the alert "+rule, within, func() bool {
		open := w.coordinators[w.leader()].State().Read().OpenAlerts(nil)
		return slices.ContainsFunc(open, func(a *wire.Alert) bool { return a.Rule == rule }) == firing
	})
}

// withSegment runs a test on three coordinators that all have a sealed segment.
func withSegment(t *testing.T, test func(w *simCluster, api *client.Client, hash string), change ...func(*coordinator.Config)) {
	t.Helper()
	rules := func(c *coordinator.Config) { c.Rules = jobfile.DefaultAlertRules() }
	withGrowingCluster(t, func(t *testing.T, w *simCluster) {
		w.addCoordinator("c2")
		w.addCoordinator("c3")
		api := w.client("person")
		hash := sealedSegment(t, api)
		w.awaitGoodCopies(hash)
		test(w, api, hash)
	}, append(change, rules)...)
}

func TestScrub_RepairsFromAnotherCoordinator(t *testing.T) {
	t.Parallel()
	withSegment(t, func(w *simCluster, _ *client.Client, hash string) {
		w.corruptBlob(hash, "c1", "c2")
		w.awaitGoodCopies(hash)
	})
}

func TestScrub_AlertsWithoutAGoodCopy(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(w *simCluster, hash string){
		"missing": func(w *simCluster, hash string) { w.removeBlob(hash, w.ids...) },
		"corrupt": func(w *simCluster, hash string) { w.corruptBlob(hash, w.ids...) },
		"missing on the leader, corrupt elsewhere": func(w *simCluster, hash string) {
			w.removeBlob(hash, "c1")
			w.corruptBlob(hash, "c2", "c3")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withSegment(t, func(w *simCluster, api *client.Client, hash string) {
				place, cluster := filepath.Join(w.dir, "backups")+"/", backup.API{Client: api}
				if _, err := backup.SaveTo(w.t.Context(), cluster, place, nil, nil); err != nil {
					w.t.Fatal(err)
				}
				harm(w, hash)
				w.awaitAlert(jobfile.WhenBlobLost, true, time.Minute)
				s, err := backup.SaveTo(w.t.Context(), cluster, place, nil, nil)
				if !errors.Is(err, backup.ErrIncomplete) || len(s.Missing) != 1 || s.Missing[0].Hash != hash {
					w.t.Fatalf("save: got %+v, %v, want it to lack %s", s.Manifest, err, hash)
				}
				from, _ := newestSnapshot(w.t, place)
				if err := backup.RestoreBlob(w.t.Context(), from, hash, cluster); err != nil {
					w.t.Fatal(err)
				}
				w.awaitAlert(jobfile.WhenBlobLost, false, time.Minute)
				w.awaitGoodCopies(hash)
			})
		})
	}
}

func TestVerify_RepairsAtOnceAndNamesCoordinatorsThatAreDown(t *testing.T) {
	t.Parallel()
	withSegment(t, func(w *simCluster, api *client.Client, hash string) {
		w.stopCoordinator("c3", false)
		w.corruptBlob(hash, "c2")
		r, err := api.Verify(w.t.Context(), wire.VerifyRequest{})
		if err != nil || len(r.Coordinators) != 3 || len(r.Lost) != 0 || r.Needed != 1 {
			w.t.Fatalf("got %+v, %v, want three coordinators and one needed blob", r, err)
		}
		if c := r.Coordinators; c[0].Repaired != 0 || c[1].Repaired != 1 || c[1].Error != "" || c[2].Error == "" {
			w.t.Errorf("got %+v, want a repair on c2 and an error of c3", c)
		}
	})
}

func TestScheduledBackup_AlertsWhileIncomplete(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	place := t.TempDir()
	withSegment(t, func(w *simCluster, api *client.Client, hash string) {
		good := func() *wire.Backup { return w.coordinators[w.leader()].State().Read().Backup() }
		w.await("the first backup", time.Minute, func() bool { return good() != nil })
		first, content := *good(), w.removeBlob(hash, w.ids...)
		w.awaitAlert(jobfile.WhenBackupLate, true, 4*time.Minute)
		if *good() != first {
			w.t.Errorf("the last good backup is %+v, want %+v", *good(), first)
		}
		if _, err := lake.Write(w.t.Context(), api.Blobs(), content); err != nil {
			w.t.Fatal(err)
		}
		w.awaitAlert(jobfile.WhenBackupLate, false, 4*time.Minute)
	}, func(c *coordinator.Config) { c.Backups = backup.Schedule{To: place, Every: 2 * time.Minute} })
}
