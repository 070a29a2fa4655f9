package chaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"cohort/coordinator/wire"
)

// attemptRate is the number of attempts per second while a snapshot is taken.
const attemptRate = 200

// A snapshot of three coordinators is saved while attempts arrive and a model trains. All data directories are deleted,
// and the snapshot is restored on one new coordinator. Writes that were acknowledged before the snapshot must be
// present, the deployed model must make the same predictions, and the training run must produce the same weights as an
// uninterrupted run.
func TestRestore_RecoversClusterFromSnapshotTakenUnderLoad(t *testing.T) {
	needProcesses(t)
	s := newSiteOf(t, binary(t), Layout{Coordinators: 3, Workers: 3})
	s.fill()
	s.track()
	s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
	had := s.contents()
	acks := &acknowledged{all: map[string][]wire.AttemptsReply{}}
	traffic := s.startTraffic(attemptRate, s.send("before", acks, false))
	defer traffic.Stop()
	job := s.trainGolden()
	s.more(traffic, attemptRate)

	place := filepath.Join(t.TempDir(), "backups") + "/"
	sure := acks.ids()
	start := time.Now()
	s.do("operator", "snapshot", "save", place)
	t.Logf("saved in %v under %d attempts a second, %d of them acknowledged before it began", time.Since(start).Round(time.Millisecond), attemptRate, len(sure))
	traffic.Stop()
	s.unfailing(traffic, "a snapshot is saved")

	s.loseAll()
	if err := s.Start("c1", "w1", "w2", "w3"); err != nil {
		t.Fatal(err)
	}
	s.restore(place)
	s.await(func(d wire.DeploymentView) bool { return live(1)(d) && d.Versions[0].Ready == 2 })
	s.stillHolds(had, sure)

	after := &acknowledged{all: map[string][]wire.AttemptsReply{}}
	traffic = s.startTraffic(attemptRate, s.send("after", after, false))
	s.more(traffic, attemptRate)
	traffic.Stop()
	s.unfailing(traffic, "after the restore")
	s.replay(after, 1)

	done, err := s.Await(s.ctx, job, func(Job) bool { return false })
	if err != nil || done.Status != wire.Done || done.Hash != Models()[0].Golden {
		t.Errorf("the training that went on: %+v, %v, want %s", done, err, Models()[0].Golden)
	}
}

// ids returns the IDs of the attempts that have been acknowledged so far.
func (a *acknowledged) ids() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Collect(maps.Keys(a.all))
}

// trainGolden submits the golden job (see jobText), and waits for its second epoch, so that it has saved a checkpoint.
func (s *site) trainGolden() (id string) {
	s.t.Helper()
	events, file := filepath.Join(s.t.TempDir(), "events.csv"), filepath.Join(s.t.TempDir(), "job.yaml")
	err := writeEvents(events)
	if err == nil {
		err = os.WriteFile(file, fmt.Appendf(nil, jobText, events, Models()[0].spec), 0o600)
	}
	if err == nil {
		id, err = s.Submit(s.ctx, file)
	}
	if err == nil {
		_, err = s.Await(s.ctx, id, func(j Job) bool { return j.Epoch >= 2 })
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return id
}

// loseAll kills every node and deletes every data directory.
func (s *site) loseAll() {
	s.t.Helper()
	for _, id := range s.IDs() {
		if err := s.Signal(id, syscall.SIGKILL); err != nil {
			s.t.Fatal(err)
		}
		if err := os.RemoveAll(filepath.Join(s.Dir, id)); err != nil {
			s.t.Fatal(err)
		}
	}
}

// restore restores a snapshot, after a dry run that must change nothing.
func (s *site) restore(place string) {
	s.t.Helper()
	s.do("operator", "snapshot", "restore", "--dry-run", place)
	if jobs, err := s.API.Jobs(s.ctx); err != nil || len(jobs) > 0 {
		s.t.Fatalf("after a dry run there are %d jobs, %v", len(jobs), err)
	}
	start := time.Now()
	var r wire.RestoreReply
	if err := json.Unmarshal([]byte(s.do("operator", "snapshot", "restore", "-o", "json", place)), &r); err != nil {
		s.t.Fatal(err)
	}
	s.t.Logf("restored %+v in %v", r.Contents, time.Since(start).Round(time.Millisecond))
	s.refused(5, "operator", "snapshot", "restore", place) // the cluster is no longer empty
}

// stillHolds checks that the cluster has kept its earlier contents, and has each of the given attempts exactly once.
// had is an earlier result of the contents method.
func (s *site) stillHolds(had map[string]string, attempts []string) {
	s.t.Helper()
	current := s.contents()
	for what, before := range had {
		if !strings.HasPrefix(current[what], before) {
			s.t.Errorf("%s was %q and is %q", what, before, current[what])
		}
	}
	there := map[string]int{}
	for id := range strings.FieldsSeq(current["attempts"]) {
		there[id]++
	}
	for _, id := range attempts {
		if there[id] != 1 {
			s.t.Errorf("attempt %s is in the log %d times", id, there[id])
		}
	}
}
