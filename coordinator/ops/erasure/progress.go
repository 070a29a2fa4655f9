package erasure

import (
	"context"
	"math"
	"time"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/sleep"
)

// followProgress calls updateProgress every second, while this coordinator is the leader.
func (s *Service) followProgress(ctx context.Context) {
	defer s.metrics.students.Reset()
	for sleep.For(ctx, time.Second) {
		s.updateProgress(ctx)
	}
}

// updateProgress exports progress metrics, and deletes the wire.ErasureLookup records and leftovers of finished erasures.
func (s *Service) updateProgress(ctx context.Context) {
	v := s.State.Read()
	cleaned, err := s.cleanedEverywhere(v)
	if err != nil {
		return // the coordinator is shutting down
	}
	erasures := v.ErasureSummary(nil)
	s.metrics.students.WithLabelValues("rewriting").Set(float64(len(erasures.Unfinished)))
	s.metrics.students.WithLabelValues("cleaning_disks").Set(float64(len(erasures.FinishedAfter(cleaned))))
	if erasures.OldestLookup != 0 && erasures.OldestLookup <= cleaned {
		s.Try(ctx, wire.CmdDropErasureLookups, wire.DropErasureLookups{Through: cleaned})
	}
	s.dropLeftovers(ctx, v, cleaned)
}

// dropLeftovers empties the list of leftovers once every disk is clean. cleaned is the result of cleanedEverywhere.
func (s *Service) dropLeftovers(ctx context.Context, v *state.View, cleaned uint64) {
	listed := v.LeftoversThrough()
	if listed > 0 && cleaned == v.ErasedThrough() {
		s.Try(ctx, wire.CmdUpdateLeftovers, wire.UpdateLeftovers{DropThrough: listed})
	}
}

// cleanedEverywhere returns the index of the last erasure for which all coordinators have reported clean disks.
func (s *Service) cleanedEverywhere(v *state.View) (uint64, error) {
	through := v.ErasedThrough()
	if through == 0 {
		return 0, nil
	}
	all, err := s.Members.IDs()
	for _, id := range all {
		through = min(through, cleanedThrough(v, id, math.MaxUint64))
	}
	return through, err
}
