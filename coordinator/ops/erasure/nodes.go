package erasure

import (
	"context"
	"math"
	"slices"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// Workers has the leader's knowledge of the workers' caches.
type Workers interface {
	// SetErased tells the workers the Raft index of the latest erasure, so that they empty their caches.
	SetErased(through uint64)
	// CacheErased returns the latest erasure for which a worker has reported an empty cache.
	CacheErased(id string) (through uint64)
}

const (
	// workersWait is how long after an erasure its certificates wait for the workers, which need one lease renewal.
	workersWait = 10 * time.Second
	// maxNamedNodes keeps certificates small. The state may remember hundreds of spot instances.
	maxNamedNodes = 25
)

// uncleanCoordinators returns the coordinators that have yet to clean their disks after the erasure with the given Raft index.
func (s *Service) uncleanCoordinators(v *state.View, through uint64) ([]string, error) {
	all, err := s.Members.IDs()
	isClean := func(id string) bool { return cleanedThrough(v, id, math.MaxUint64) >= through }
	return slices.DeleteFunc(slices.Clone(all), isClean), err
}

// uncleanWorkers returns the workers that have not reported an empty cache after the erasure with the given Raft index. Nothing
// waits for the absent workers, because they may never report.
func (s *Service) uncleanWorkers(v *state.View, through uint64) (awaited, absent []string) {
	for _, n := range v.Nodes(nil) {
		reported := s.Workers.CacheErased(n.ID)
		switch {
		case reported >= through || n.CreateIndex > through:
		case n.Status != wire.NodeDown:
			awaited = append(awaited, n.ID)
		default:
			absent = append(absent, n.ID)
		}
	}
	return awaited, absent
}

// awaitWorkers gives the workers time to empty their caches, so that a student's certificate does not name all of them.
func (s *Service) awaitWorkers(ctx context.Context, v *state.View, f *wire.ForgottenStudent) {
	remaining := time.UnixMilli(f.Erased).Add(workersWait).Sub(s.Now())
	ctx, cancel := context.WithTimeout(ctx, min(remaining, workersWait))
	defer cancel()
	for {
		awaited, _ := s.uncleanWorkers(v, f.ModifyIndex)
		if len(awaited) == 0 || !sleep.For(ctx, 100*time.Millisecond) {
			return
		}
	}
}

// nameUncleanNodes adds the nodes that may still have a student's data to a certificate.
func (s *Service) nameUncleanNodes(ctx context.Context, f *wire.ForgottenStudent, r *wire.ErasureRemains) error {
	s.awaitWorkers(ctx, s.State.Read(), f)
	v := s.State.Read()
	coordinators, err := s.uncleanCoordinators(v, f.ModifyIndex)
	awaited, absent := s.uncleanWorkers(v, f.ModifyIndex)
	all := slices.Concat(coordinators, awaited, absent)
	r.UncleanNodes = all[:min(len(all), maxNamedNodes)]
	r.MoreUncleanNodes = len(all) - len(r.UncleanNodes)
	return err
}
