package chaos

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// A coordinator of a release below featurelevel.ExactSnapshots differs from its peers after it has loaded a snapshot. All
// coordinators must agree once the upgrade is finished, and after a further restart.
func TestRollingUpgrade_EndsWithEqualStateHashes(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	before, current := binaryBefore(t), binary(t)
	s := newSiteOf(t, before, Layout{Coordinators: 3, Workers: 2})
	s.awaitVoters()
	s.runCoursePipeline() // deploys the starter, and has nothing to extract yet
	s.answer("first")
	s.runCoursePipeline()
	s.saveRaftSnapshots("ben")

	s.restartNode("c2", wire.FeatureLevel-1)
	s.saveRaftSnapshots("cleo") // c2 saves its changed state, so the new release loads the difference
	s.replaceEach(current, wire.FeatureLevel)
	if wire.FeatureLevel == featurelevel.ExactSnapshots {
		s.wantDistinctHashes(2, "before the upgrade is finished")
	}

	s.do("operator", "upgrade", "finish")
	s.wantDistinctHashes(1, "after the upgrade")

	s.answer("second")
	s.runCoursePipeline()
	s.restartNode("c3", wire.FeatureLevel)
	s.wantDistinctHashes(1, "after another run and a restart")
}

// runCoursePipeline runs a pipeline that extracts the recorded attempts incrementally, and deploys a starter model.
func (s *site) runCoursePipeline() {
	s.t.Helper()
	const text = `name: course
kind: pipeline
course: geometry
source: {kind: attempts}
model: {kind: rekt}
register: {model: ` + served + `, promote: true, starter: true}
deploy: {replicas: 2}
`
	path := filepath.Join(s.t.TempDir(), "course.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.do("job", "run", path, "-q")
}

// saveRaftSnapshots makes every coordinator replace its Raft log with a snapshot, by erasing a student who has no data.
// It must precede stateHash, whose download counts as a backup and postpones erasures.
func (s *site) saveRaftSnapshots(student string) {
	s.t.Helper()
	s.do("student", "forget", student, "--unseen", "--yes", "--wait")
}

// wantDistinctHashes checks how many different states the three coordinators have at the same Raft index.
func (s *site) wantDistinctHashes(want int, when string) {
	s.t.Helper()
	var byHash map[string][]string
	s.poll("the states of all coordinators at one index", func() bool {
		byHash = map[string][]string{}
		indexes := map[uint64]bool{}
		for _, id := range []string{"c1", "c2", "c3"} {
			index, hash, err := s.stateHash(id)
			if err != nil {
				s.t.Logf("hash the state of %s: %v", id, err)
				return false
			}
			indexes[index] = true
			byHash[hash] = append(byHash[hash], id)
		}
		return len(indexes) == 1
	})
	s.t.Logf("state hashes %s: %v", when, byHash)
	if len(byHash) != want {
		s.t.Fatalf("the coordinators have %d distinct states %s, want %d", len(byHash), when, want)
	}
}

// stateHash returns the index and the hash of a coordinator's state. It makes the coordinator the leader, because only the
// leader serves its state, and coordinators report their own hashes only once an hour.
func (s *site) stateHash(id string) (index uint64, hash string, err error) {
	if !s.isLeader(id) {
		if _, err := s.API.TransferLeadership(s.ctx, id); err != nil {
			return 0, "", err
		}
	}
	snapshot, err := s.API.Snapshot(s.ctx)
	if err != nil {
		return 0, "", err
	}
	sum := sha256.New()
	_, err = io.Copy(sum, snapshot.State)
	if err := errors.Join(err, snapshot.Close()); err != nil {
		return 0, "", err
	}
	if !s.isLeader(id) {
		return 0, "", errors.New("the leader has changed")
	}
	return snapshot.Index, hex.EncodeToString(sum.Sum(nil)), nil
}

func (s *site) isLeader(id string) bool {
	status, err := s.API.Status(s.ctx)
	return err == nil && status.Leader == id
}
