package systemtest

import (
	"fmt"
	"slices"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/ops/backup"
	"cohort/coordinator/wire"
)

func (s *school) collectGarbage(*courseLedger, int) error {
	cleaned, err := s.api.Clean(s.t.Context(), wire.CleanRequest{})
	if err != nil {
		return err
	}
	s.logf("    retention deleted %d versions and %d jobs", len(cleaned.Versions), len(cleaned.Jobs))
	if r, err := s.api.Verify(s.t.Context(), wire.VerifyRequest{Quick: true}); err != nil || len(r.Lost) > 0 {
		s.violate("no needed blob is lost", "lost %+v, %v", r.Lost, err)
	}
	return nil
}

func (s *school) transferLeadership(*courseLedger, int) error {
	_, err := s.api.TransferLeadership(s.t.Context(), "")
	return err
}

// partitionLeader isolates the leader until the other coordinators have elected a successor.
func (s *school) partitionLeader(*courseLedger, int) error {
	old := s.leader()
	s.net.Isolate(old)
	s.await("another leader", time.Minute, func() bool { return !s.coordinators[old].IsLeader() && s.leader() != old })
	s.net.Heal(old)
	s.awaitRecovery()
	return nil
}

// restartFromSnapshot restarts a coordinator, which loads a Raft snapshot instead of replaying its log. Choice 0 is the leader.
func (s *school) restartFromSnapshot(_ *courseLedger, choice int) error {
	id := choose(slices.Index(s.ids, s.leader())+choice, s.ids...)
	err := compactLog(s.t.Context(), s.coordinators[id])
	s.stopCoordinator(id, false)
	s.startCoordinator(id)
	s.awaitRecovery()
	return err
}

func (s *school) restartWorker(_ *courseLedger, choice int) error {
	id := choose(choice, schoolWorkers...)
	s.must(s.workers[id].Close())
	s.startWorker(id)
	return s.workers[id].Ready(s.t.Context())
}

// shutDownForHours stops all nodes until the rollback period, or also the grace period of unused blobs, has passed.
// Simulating the heartbeats of those hours would be too slow.
func (s *school) shutDownForHours(_ *courseLedger, choice int) error {
	defer s.expectSameRecords()()
	s.shutDownFor(choose(choice, 2*time.Hour, 26*time.Hour))
	return nil
}

func (s *school) shutDownFor(d time.Duration) {
	for _, id := range schoolWorkers {
		s.must(s.workers[id].Close())
	}
	for _, id := range s.ids {
		s.stopCoordinator(id, false)
	}
	sleep(d)
	for _, id := range s.ids {
		s.startCoordinator(id)
	}
	s.startWorkers()
	s.awaitRecovery()
}

// restoreBackup saves a backup, and moves the school to a new cluster that restores it.
func (s *school) restoreBackup(*courseLedger, int) error {
	defer s.expectSameRecords()()
	location := dir(s.t) + "/"
	if _, err := backup.SaveTo(s.t.Context(), backup.API{Client: s.api}, location, nil, nil); err != nil {
		s.violate("a backup can be saved", "%v", err)
		return err
	}
	s.close()
	s.startCluster(s.t)
	from, manifest := newestSnapshot(s.t, location)
	defer from.Close() //nolint:errcheck // read only
	if _, err := backup.Restore(s.t.Context(), from, manifest, nil, backup.API{Client: s.api}, nil); err != nil {
		s.violate("a backup can be restored", "%v", err)
		return err
	}
	s.awaitRecovery()
	return nil
}

// awaitRecovery waits until all coordinators respond, and the leader has applied its log.
func (s *school) awaitRecovery() {
	for _, id := range s.ids {
		s.eventually("the cluster recovers", func() error {
			_, err := s.direct[id].Forgotten(s.t.Context())
			return err
		})
	}
}

// expectSameRecords returns a function that checks that the jobs, datasets and versions have not changed since this
// call. It checks nothing if work in progress may change them.
func (s *school) expectSameRecords() (check func()) {
	v := s.view()
	isRollingOut := slices.ContainsFunc(v.Deployments(nil), func(d *wire.Deployment) bool { return d.Next != 0 })
	if isRollingOut || s.hold.heldStage() != "" || s.unfinishedWork() != nil {
		return func() {}
	}
	return func() {
		if diff := gocmp.Diff(summarizeRecords(v), summarizeRecords(s.view())); diff != "" {
			s.violate("records survive a restart or restore", "(-before +after):\n%s", diff)
		}
	}
}

func summarizeRecords(v *state.View) (lines []string) {
	for _, j := range v.Jobs(nil, 0) {
		if j.Kind != "serve" {
			lines = append(lines, fmt.Sprintf("job %s is %s", j.ID, j.Status))
		}
	}
	for _, d := range v.Datasets(nil) {
		lines = append(lines, "dataset "+d.ID)
	}
	for _, m := range v.AllVersions() {
		lines = append(lines, fmt.Sprintf("%s@%d is in the stage %s", m.Model, m.Version, m.Stage))
	}
	for _, d := range v.Deployments(nil) {
		lines = append(lines, fmt.Sprintf("%s has the routes %v", d.Model, d.Routes))
	}
	return lines
}
