package gateway

import (
	"context"
	"time"
)

// minLoserWait is enough for a worker that has just resumed to respond to a second request.
const minLoserWait = 50 * time.Millisecond

// finishWith ends the search with a replica's response. If the request is still in flight on a replica of another version,
// it counts as failed for that version, because without hedging the client would have had no response.
//
// A busy worker delays all its versions, and chance decides which responds first. A version on the winner's worker therefore
// first gets as much further time as the winner took, up to the hedging delay.
func (s *replicaSearch) finishWith(ctx context.Context, winner *sendResult) (*replicaResponse, *replica, error) {
	if s.hasLoserBeside(winner.from) {
		took := time.Since(winner.start)
		s.await(ctx, nil, min(max(took, minLoserWait), s.hedgeDelay)) // a response counts as slow, and is discarded
	}
	for r := range s.inFlight {
		if r.version != winner.from.version {
			s.countFailure(r.version)
		}
	}
	return winner.reply, winner.from, nil
}

// hasLoserBeside reports whether the request is in flight on another version on the winner's worker.
func (s *replicaSearch) hasLoserBeside(winner *replica) bool {
	for r := range s.inFlight {
		if r.version != winner.version && r.worker() == winner.worker() {
			return true
		}
	}
	return false
}
