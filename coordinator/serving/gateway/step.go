package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"cohort/coordinator/serving/advice"
)

// maxStepTries limits the requests that requestStep sends to a replica. A retry resends the student's answers from an
// earlier position. There are four such positions: the end of the history, the end of the replica's cached state, the
// first answer that needs a prediction, and the position that the replica asks for.
const maxStepTries = 4

// requestStep asks a replica for its predictions on the student's answers from position begin onwards. If the replica
// needs answers that it was not sent, requestStep sends another request that includes them. On success, the response's
// field decoded holds the result. The status is 409 only if query.failIfOvertaken is set and the replica has newer answers.
func (g *Gateway) requestStep(
	ctx context.Context, r *replica, seen *timeline, begin uint64, query stepQuery,
) (*replicaResponse, error) {
	from := begin
	if query.recall && (begin > 0 || seen.end() > answersPage) { // sending a short history costs less than a cache miss
		from = seen.end()
	}
	for range maxStepTries {
		recall := from - min(from, begin)
		a, err := g.sendStep(ctx, r, seen, from, recall, query)
		if err != nil || (a.status != http.StatusOK && a.status != http.StatusConflict) {
			return a, err
		}
		reply, err := decodeStep(a.body)
		switch ok := a.status == http.StatusOK; {
		case err != nil:
			return nil, err
		case ok && len(reply.Asked) != len(query.questions):
			return nil, errors.New("a replica runs an older release that cannot predict specific questions: finish the upgrade")
		case ok && reply.Position != seen.end():
			return nil, fmt.Errorf("a replica responded for position %d in the student's history instead of position %d", reply.Position, seen.end())
		case ok && reply.Recalled == recall:
			a.decoded = &modelResponse{stepReply: reply, seen: seen, from: from - recall}
			return a, nil
		case ok: // the replica runs an older release that cannot return cached predictions, so send the answers
			from = begin
		case query.failIfOvertaken && reply.Has > seen.end():
			return a, nil
		case reply.Need < reply.Has && reply.Has < from:
			from = reply.Has
		case min(reply.Need, begin) < from:
			from = min(reply.Need, begin)
		default:
			return nil, errNeedsMore
		}
	}
	return nil, errNeedsMore
}

// errNeedsMore means that a replica rejected a step even though it received the answers that it had asked for.
var errNeedsMore = errors.New("a replica requested more of the student's history than fits in the model's context window")

// sendStep sends a replica the student's answers from the given position onwards. recall is the number of earlier
// answers whose cached results the replica should also return.
func (g *Gateway) sendStep(
	ctx context.Context, r *replica, seen *timeline, from, recall uint64, query stepQuery,
) (_ *replicaResponse, err error) {
	q := query.request()
	q.Student = seen.stateKey()
	q.From = from
	q.Recall = recall
	if q.Attempts, err = seen.steps(from, seen.end()); err != nil {
		return nil, &finalError{err}
	}
	if !q.Brief && !q.OmitNext && !q.Uncorrected {
		q.Seed = advice.Seed(seen.Student, seen.end())
		if q.Overused, err = seen.repeatedSkill(advice.MaxConsecutive); err != nil {
			return nil, &finalError{err}
		}
	}
	return g.deliverStep(ctx, r, &q)
}
