package systemtest

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
	"cohort/dataplane/atrest"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/tiertest"
	"cohort/dkt/simulate"
)

// serveReKT trains and deploys a ReKT model, which updates its item difficulties from live answers.
func (w *simCluster) serveReKT(api *client.Client) {
	w.t.Helper()
	var events bytes.Buffer
	if _, err := simulate.WriteCSV(&events, simulate.Config{Students: 40, Skills: 3, Answers: 12, Seed: 3}); err != nil {
		w.t.Fatal(err)
	}
	hash, err := lake.Write(w.t.Context(), w.blobs, events.Bytes())
	if err != nil {
		w.t.Fatal(err)
	}
	job, err := api.Submit(w.t.Context(), fmt.Sprintf(`name: weekly
kind: pipeline
data: {events: "sha256:%s", events_name: events.csv}
split: {test: 0.3, valid: 0.3, seed: 1}
model: {kind: rekt}
train: {workers: 1, epochs: 1}
register: {model: tutor, promote: true}
gates: {auc: 0.1, accuracy: 0.1, improvement: 0}
`, hash))
	if err != nil {
		w.t.Fatal(err)
	}
	w.await("the model", time.Hour, func() bool { return w.status(api, job.ID).Status == wire.Done })
	if _, err := api.StartDeployment(w.t.Context(), "tutor", wire.DeployRequest{Version: 1, Spec: jobfile.DeploySpec{Replicas: 1, Strategy: "blue-green"}, Auto: true}); err != nil {
		w.t.Fatal(err)
	}
	w.await("the deployment", time.Minute, func() bool {
		d, _, err := api.Deployment(w.t.Context(), "tutor", 0, 0)
		return err == nil && d.Share(1) == 100
	})
}

// questions waits until the model has learned from the attempt log up to the given position, and returns the model's
// per-item sums.
func (w *simCluster) questions(position uint64) (q wire.QuestionSums) {
	w.t.Helper()
	w.await(fmt.Sprint("answers learnt up to ", position), time.Minute, func() bool {
		had, ok := w.coordinators[w.leader()].State().Read().ItemSums("tutor", 1)
		if ok {
			q = *had
		}
		return ok && q.Position == position
	})
	return q
}

// The faults to inject while a cluster learns from live answers.
const (
	noFault     = ""
	lostLeaders = "leaders are lost"
	allLost     = "all is lost but a backup"
)

// The item statistics that a model learns from live answers are bit-identical with and without leader changes or a
// restore from a backup.
func TestItemStatistics_AreIdenticalAfterFailoverOrRestore(t *testing.T) {
	t.Parallel()
	tiertest.SkipSlow(t)
	skipInLightRace(t)
	learn := func(t *testing.T, fault string) (learned wire.QuestionSums) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			w := newStoringCluster(t)
			defer func() { w.close() }()
			api := w.client("laptop")
			w.serveReKT(api)
			w.questions(0)
			const rounds, students = 3, 5
			for round := range rounds {
				w.answerRound(api, round, students)
				lost := w.leader()
				w.await("sealed answers", time.Minute, func() bool {
					_, err := api.SealAttempts(t.Context(), 0)
					return err == nil
				})
				if fault == lostLeaders {
					w.net.Isolate(lost)
					w.await("another leader", time.Minute, func() bool { return !w.coordinators[lost].IsLeader() && w.leader() != lost })
				}
				learned = w.questions(uint64((round + 1) * students * 4))
				w.net.Heal(lost)
				if fault == allLost && round == 0 {
					w = w.moveToAnother(api)
					api = w.client("laptop")
				}
			}
			w.awaitEqualStates()
			r, err := api.SendAttempts(t.Context(), "", "student 0", []wire.Attempt{{ID: "last", Skill: "1", Item: "new 1", Correct: true}})
			if err != nil || r.Model == nil || r.Model.Learned != rounds*students*4 {
				t.Errorf("%+v, %v", r, err)
			}
			items, err := api.Items(t.Context(), "tutor", 0)
			if err != nil || len(items.Items) < 2 || items.Items[0].Answers+items.Items[1].Answers != students*rounds*4 {
				t.Errorf("%+v, %v", items, err)
			}
			live, err := api.Live(t.Context(), "tutor", 0, 3660)
			if err != nil || live.Answers != students*(rounds*4-1) || live.AUC == nil || len(live.Days) != 2 || live.ReportedAUC == 0 {
				t.Errorf("%+v, %v", live, err)
			}
		})
		learned.Meta, learned.Inputs = wire.Meta{}, "" // Inputs differs between clusters, because it is a hash that covers the model's manifest
		return learned
	}
	calm := learn(t, noFault)
	for _, fault := range []string{lostLeaders, allLost} {
		if d := gocmp.Diff(calm, learn(t, fault)); d != "" || calm.Blob == "" || calm.Counts == "" {
			t.Errorf("where %s: %s", fault, d)
		}
	}
}

// newStoringCluster returns a cluster of one worker and three coordinators, each with its own blob store.
func newStoringCluster(t *testing.T, change ...func(*coordinator.Config)) *simCluster {
	t.Helper()
	w := newGrowingCluster(t, change...)
	w.leader()
	w.addCoordinator("c2")
	w.addCoordinator("c3")
	w.blobs = w.client("w1").Blobs(lake.ErrNotFound, lake.ErrCorrupt)
	w.startWorker("w1")
	return w
}

// answerRound sends four answers for each student.
func (w *simCluster) answerRound(api *client.Client, round, students int) {
	w.t.Helper()
	for n := range students {
		var all []wire.Attempt
		for k := range 4 {
			all = append(all, wire.Attempt{
				ID: fmt.Sprint(round, k), Skill: "1", Item: fmt.Sprint("new ", k%2), Correct: (k+n)%3 > 0, Time: int64(946_684_000_000_000 + round*1e9 + k*1e6),
			})
		}
		w.await("an answer", time.Minute, func() bool {
			r, err := api.SendAttempts(w.t.Context(), "", fmt.Sprint("student ", n), all)
			return err == nil && r.Accepted == len(all)
		})
	}
}

// moveToAnother backs up a cluster, shuts it down, and returns a new cluster that is restored from the backup.
func (w *simCluster) moveToAnother(api *client.Client) *simCluster {
	t, place := w.t, filepath.Join(w.t.TempDir(), "backups")+"/"
	t.Helper()
	if _, err := backup.SaveTo(t.Context(), backup.API{Client: api}, place, atrest.Keys{}, nil); err != nil {
		t.Fatal(err)
	}
	w.close()
	other := newStoringCluster(t)
	api = other.client("laptop")
	from, m := newestSnapshot(t, place)
	defer from.Close() //nolint:errcheck // read only
	other.await("the restored cluster", time.Minute, func() bool {
		_, err := backup.Restore(t.Context(), from, m, nil, backup.API{Client: api}, nil)
		return err == nil
	})
	return other
}

func TestLiveAnswers_CountFromTheMomentOfDeployment(t *testing.T) {
	t.Parallel()
	skipInLightRace(t)
	synctest.Test(t, func(t *testing.T) {
		w := newStoringCluster(t)
		defer w.close()
		api := w.client("laptop")
		w.serveReKT(api)
		w.answerRound(api, 0, 1)
		w.await("the start of the item statistics", time.Minute, func() bool {
			_, begun := w.coordinators[w.leader()].State().Read().ItemSums("tutor", 1)
			return begun
		})
		if q, _ := w.coordinators[w.leader()].State().Read().ItemSums("tutor", 1); q.Began != 0 {
			t.Errorf("the first %d answers after the deployment do not count", q.Began)
		}
	})
}
