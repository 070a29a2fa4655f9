package monitor

import (
	"context"
	"slices"
	"sync"
	"time"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dataplane/support/lru"
)

// roundAttempts divides the attempt log into ranges, and a version advances through at most one range in a round. Without
// this limit, the first version would push the start of a long backlog out of the cache before the second version reads it.
const roundAttempts = 1 << 17

// endsRound reports whether a segment has the last attempt of a range. Even idle versions store their position there, so a
// new leader reads at most one range again.
func endsRound(segment wire.AttemptSegment) bool {
	return segment.Last/roundAttempts > (segment.First-1)/roundAttempts
}

const (
	// pausePerUpdate is how much each updated version delays the next round. An update writes two blobs however few answers
	// it adds, so a cluster with many courses adds more segments at a time.
	pausePerUpdate = 100 * time.Millisecond
	// backlogPause is the time between the rounds that work through a backlog of segments.
	backlogPause = 10 * time.Millisecond
	// commitDelay is how long a round collects updates before it commits them.
	commitDelay = 2 * time.Second
	// concurrentCommits is the maximum number of updates that are proposed together.
	concurrentCommits = 32
)

// round is one pass of the leader over all deployed versions. A segment has the attempts of all courses, so the versions
// share the decoded segments. The segments are dropped with the round, so erased attempts do not stay in memory.
type round struct {
	decoded    *lru.Cache[string, []wire.Attempt] // by the hash of the segment
	hasBacklog bool                               // a version has left segments for the next round

	updates     []wire.PutQuestions // not committed yet
	committed   int                 // number of earlier updates
	committedAt time.Time
}

func newRound() *round {
	sizeOf := func(_ string, all []wire.Attempt) int64 { return int64(len(all)) }
	// The first and the last segment of a range extend beyond it.
	return &round{decoded: lru.New(roundAttempts*5/4, sizeOf), committedAt: time.Now()}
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

// pause returns the time between the end of this round and the next round.
func (r *round) pause() time.Duration {
	if r.hasBacklog {
		return backlogPause
	}
	return max(learnEvery, time.Duration(r.committed)*pausePerUpdate)
}

// commitUpdates commits the updates that a round has collected. It proposes them concurrently, so that they share the disk
// syncs of the Raft log.
func (s *Service) commitUpdates(ctx context.Context, r *round) {
	for batch := range slices.Chunk(r.updates, concurrentCommits) {
		var commits sync.WaitGroup
		for _, update := range batch {
			commits.Go(func() { s.Try(ctx, wire.CmdPutQuestions, update) })
		}
		commits.Wait()
	}
	r.committed += len(r.updates)
	r.updates = nil
	r.committedAt = time.Now()
}
