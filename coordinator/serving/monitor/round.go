package monitor

import (
	"context"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/lru"
)

// roundAttempts is how far a version advances through the attempt log in one round. Without this limit, the first version
// would push the start of a long backlog out of the cache before the second version reads it.
const roundAttempts = 1 << 16

// round is one pass of the leader over all deployed versions. A segment has the attempts of all courses, so the versions
// share the decoded segments. The segments are dropped with the round, so erased attempts do not stay in memory.
type round struct {
	decoded    *lru.Cache[string, []wire.Attempt] // by the hash of the segment
	hasBacklog bool                               // a version has left segments for the next round
}

func newRound() *round {
	sizeOf := func(_ string, all []wire.Attempt) int64 { return int64(len(all)) }
	return &round{decoded: lru.New(2*roundAttempts, sizeOf)}
}

// readSegment returns the attempts of a segment. The caller must not change them.
func (r *round) readSegment(ctx context.Context, b lake.Blobs, segment wire.AttemptSegment) ([]wire.Attempt, error) {
	all := r.decoded.Get(segment.Hash)
	if all != nil {
		return all, nil
	}
	err := attempts.ReadSegment(ctx, b, segment, func(a wire.Attempt) error {
		all = append(all, a)
		return nil
	})
	if err != nil {
		return nil, err //nolint:wrapcheck // the error already names the segment
	}
	r.decoded.Put(segment.Hash, all)
	return all, nil
}
