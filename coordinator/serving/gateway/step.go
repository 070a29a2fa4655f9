package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
)

// maxStepTries limits the requests that requestStep sends to a replica. A retry resends the student's answers from an
// earlier position. There are four such positions: the end of the history, the end of the replica's cached state, the
// first answer that needs a prediction, and the position that the replica asks for.
const maxStepTries = 4

// requestStep asks a replica for its predictions on the student's answers from position begin onwards. If the replica
// needs answers that it was not sent, requestStep sends another request that includes them. On success, the response's
// decoded field is set. The status is 409 only if query.failIfOvertaken is set and the replica has newer answers.
func (g *Gateway) requestStep(
	ctx context.Context, r *replica, seen *timeline, begin uint64, query stepQuery,
) (*replicaResponse, error) {
	// With query.recall, first send no answers, and ask the replica to return its cached predictions instead.
	from := begin // position of the first answer to send
	isShortHistory := begin == 0 && seen.end() <= answersPage
	if query.recall && !isShortHistory { // sending a short history costs less than a cache miss
		from = seen.end()
	}

	for range maxStepTries {
		response, err := g.sendStep(ctx, r, seen, from, begin, query)
		if err != nil {
			return response, err
		}
		if response.status != http.StatusOK && response.status != http.StatusConflict {
			return response, nil
		}
		reply, err := decodeStep(response.body)
		if err != nil {
			return nil, err
		}

		if response.status == http.StatusConflict { // the replica's cached state does not fit the answers that were sent
			if query.failIfOvertaken && reply.Has > seen.end() {
				return response, nil
			}
			from, err = resendPosition(&reply, begin, from)
			if err != nil {
				return nil, err
			}
			continue
		}

		if err := checkStepReply(&reply, len(query.questions), seen.end()); err != nil {
			return nil, err
		}
		response.decoded = &modelResponse{stepReply: reply, timeline: seen, from: min(from, begin) + reply.Skipped}
		return response, nil
	}
	return nil, errNeedsMore
}

// resendPosition returns the position from which to send the answers after a replica has responded with status 409.
// sentFrom is the first position of the rejected step, and begin is the first position that needs a prediction. It
// returns errNeedsMore if the rejected step already had all answers that the replica asks for.
func resendPosition(reply *stepReply, begin, sentFrom uint64) (uint64, error) {
	// The replica's cached state ends at reply.Has. Without that state, it needs the answers from reply.Need onwards.
	if reply.Need < reply.Has && reply.Has < sentFrom {
		return reply.Has, nil // continue from the replica's cached state
	}
	needed := min(reply.Need, begin)
	if needed >= sentFrom {
		return 0, errNeedsMore
	}
	return needed, nil
}

// checkStepReply returns an error unless a reply predicts the given number of questions, at the given position.
func checkStepReply(reply *stepReply, questions int, position uint64) error {
	if len(reply.Asked) != questions {
		return fmt.Errorf("a replica predicted %d questions instead of %d", len(reply.Asked), questions)
	}
	if reply.Position != position {
		return fmt.Errorf("a replica responded for position %d in the student's history instead of position %d", reply.Position, position)
	}
	return nil
}

// errNeedsMore means that a replica rejected a step even though it received the answers that it had asked for.
var errNeedsMore = errors.New("a replica requested more of the student's history than fits in the model's context window")

// sendStep sends a replica the student's answers from the given position onwards. begin is the position of the
// first answer whose results the replica should return.
func (g *Gateway) sendStep(
	ctx context.Context, r *replica, seen *timeline, from, begin uint64, query stepQuery,
) (*replicaResponse, error) {
	steps, err := seen.steps(from, seen.end())
	if err != nil {
		return nil, &finalError{err}
	}
	request := query.request()
	request.Student = cmp.Or(query.stateKey, seen.stateKey())
	request.From = from
	request.Recall = from - min(from, begin)
	firstFresh, _ := seen.freshSpan()
	firstNeeded := min(begin, firstFresh) // the live statistics use the prediction of every new attempt
	request.Skip = firstNeeded - min(from, firstNeeded)
	request.Attempts = steps
	return g.deliverStep(ctx, r, &request)
}
