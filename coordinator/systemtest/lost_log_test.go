package systemtest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cohort/coordinator"
	"cohort/coordinator/cluster/consensus"
	"cohort/coordinator/jobfile"
)

// logLosses returns the ways in which a Raft directory can lose its log.
func logLosses() map[string]func(raftDir string) error {
	return map[string]func(string) error{
		"emptied":           func(dir string) error { return os.Truncate(filepath.Join(dir, "log.db"), 0) },
		"deleted":           func(dir string) error { return os.Remove(filepath.Join(dir, "log.db")) },
		"directory deleted": os.RemoveAll,
	}
}

func TestLostLog_IsRepairedByTheOtherCoordinators(t *testing.T) {
	t.Parallel()
	// c1 has no join addresses, so it would bootstrap a cluster if it took its directory for a new directory.
	for name, victim := range map[string]string{"emptied": "c2", "directory deleted": "c1"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withMachines(t, 3, func(t *testing.T, w *simCluster, _ machines) {
				acknowledged := fillClassroom(w)
				w.stopCoordinator(victim, false)
				if err := logLosses()[name](filepath.Join(w.dir, victim, "raft")); err != nil {
					t.Fatal(err)
				}
				w.startCoordinator(victim)
				acknowledged.check(w, victim)
				w.awaitVoter(victim)
				w.awaitEqualStates()

				w.stopCoordinator("c3", false) // every quorum now needs the repaired coordinator
				w.await(victim+" leads", time.Minute, func() bool {
					leader, _ := w.client("person").TransferLeadership(t.Context(), victim) // await retries after an error
					return leader == victim
				})
				acknowledged.answer(w, "bob")
				acknowledged.check(w, victim)
			}, frequentSnapshots, raftOverTCP)
		})
	}
}

func TestLostLog_StopsASingleCoordinator(t *testing.T) {
	t.Parallel()
	for name, lose := range logLosses() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withMachines(t, 1, func(t *testing.T, w *simCluster, _ machines) {
				classroom{}.answer(w, "ann") // too little for a Raft snapshot
				w.stopCoordinator("c1", false)
				if err := lose(filepath.Join(w.dir, "c1", "raft")); err != nil {
					t.Fatal(err)
				}
				for range 2 { // the first refusal must not change the verdict
					config := w.coordinatorConfig("c1")
					n, err := coordinator.Start(t.Context(), config)
					if err == nil {
						w.coordinators["c1"] = n
						t.Fatal("the coordinator has started without its log")
					}
					if !errors.Is(err, consensus.ErrCorrupt) || !strings.Contains(err.Error(), "cohort operator recover") {
						t.Errorf("Start = %v, want ErrCorrupt with the command that recovers", err)
					}
					if err := config.Gossip.Transport.Shutdown(); err != nil {
						t.Fatal(err)
					}
					w.net.Host("c1").CloseRaft()
				}
			})
		})
	}
}

// A crash during the first start can leave an empty log, or a partial log under its temporary name.
func TestStart_ContinuesAfterACrashDuringTheFirstStart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, name := range []string{"raft/snapshots", "gateway/lost+found", "blobs", "stream"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for name, content := range map[string]string{"lock": "1\n", "raft/log.db": "", "raft/log.db.new": "partial"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := startSingle(t, dir, longLease).Close(); err != nil {
		t.Fatal(err)
	}
}

func TestLostBlob_RaisesAnAlertOnASingleCoordinator(t *testing.T) {
	t.Parallel()
	rules := func(c *coordinator.Config) { c.Rules = jobfile.DefaultAlertRules() }
	withMachines(t, 1, func(t *testing.T, w *simCluster, _ machines) {
		hash := sealedSegment(t, w.client("person"))
		w.stopCoordinator("c1", false)
		if err := os.Truncate(w.blobPath("c1", hash), 0); err != nil {
			t.Fatal(err)
		}
		w.startCoordinator("c1")
		w.awaitAlert(jobfile.WhenBlobLost, true, 2*time.Minute)
	}, rules)
}
