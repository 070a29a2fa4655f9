package monitor

import (
	"context"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/support/lru"
)

// A version skips the segments that have only other courses' attempts, because each update costs a blob and a commit. Its
// stored position therefore stays behind the log while its course is idle.

// needsSegment reports whether a version must add a segment to its statistics. The result depends only on the state and the
// log, so every leader stores the same positions.
func (s *Service) needsSegment(ctx context.Context, l *learner, scope *attempts.Scope, segment wire.AttemptSegment) (bool, error) {
	endsTraffic := l.stored.Until != 0 && segment.Last >= l.stored.Until // the replicas stay until this segment is counted
	endsReplay := segment.Last == l.stored.Counted                       // sums that were reset return to their position
	if endsRound(segment) || endsTraffic || endsReplay {
		return true, nil
	}
	all, err := l.round.readSegment(ctx, s.Blobs, segment)
	if err != nil {
		return false, err
	}
	for k := range all {
		if all[k].Student != "" && scope.Includes(&all[k]) {
			return true, nil
		}
	}
	return false, nil
}

// idleMark records that a version needs no segment up to a position. It only saves reading those segments again.
type idleMark struct {
	stored  wire.QuestionSums // the mark is void once this record changes
	scope   string            // see attempts.Scope.Key
	through uint64
}

// maxIdleMarks is the capacity of the cache of idleMarks, in versions.
const maxIdleMarks = 20_000

func newIdleMarks() *lru.Cache[versionKey, idleMark] {
	return lru.New(maxIdleMarks, func(versionKey, idleMark) int64 { return 1 })
}

// idleMarkOf returns a version's mark, or a mark at the stored position if it has no valid mark.
func (s *Service) idleMarkOf(stored *wire.QuestionSums) idleMark {
	mark := s.idle.Get(versionKey{model: stored.Model, version: stored.Version})
	if mark.stored != *stored {
		return idleMark{through: stored.Position}
	}
	return mark
}

// CurrentThrough returns the position in the attempt log up to which a version's statistics lack nothing.
func (s *Service) CurrentThrough(stored *wire.QuestionSums) uint64 {
	return s.idleMarkOf(stored).through
}

// pendingSegments returns the sealed segments from the first segment that the learner needs.
func (s *Service) pendingSegments(ctx context.Context, v *state.View, l *learner, scope *attempts.Scope) ([]wire.AttemptSegment, error) {
	after := l.stored.Position
	if mark := s.idleMarkOf(l.stored); mark.scope == scope.Key() {
		after = mark.through
	}
	segments := v.AttemptSegments(after)
	for k, segment := range segments {
		if isNeeded, err := s.needsSegment(ctx, l, scope, segment); err != nil || isNeeded {
			return segments[k:], err
		}
	}
	mark := idleMark{stored: *l.stored, scope: scope.Key(), through: v.AttemptLog().Sealed}
	s.idle.Put(versionKey{model: l.stored.Model, version: l.stored.Version}, mark)
	return nil, nil
}
