package gateway

import (
	"context"
	"errors"
	"time"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

// untrainedReason begins the reason of a question that was chosen without a model.
const untrainedReason = "No model is serving, so the choice uses only the student's own answers. "

// hasNoModel reports whether the named model accepts attempts, but has no version that is serving. That is the case if
// its deployment has no routes, or if it is not deployed and scopeForAttempts accepts its name. A name that
// scopeForAttempts rejects is probably misspelt, so the result is false.
func (g *Gateway) hasNoModel(ctx context.Context, name, student string) bool {
	m, err := g.find(name)
	if err == nil {
		return len(m.routes) == 0
	}
	apiErr, ok := errors.AsType[*wire.Error](err)
	isNotDeployed := ok && apiErr.Code == wire.CodeNotFound
	if !isNotDeployed {
		return false
	}
	_, err = g.scopeForAttempts(ctx, name, student)
	return err == nil
}

// predictWithoutModel predicts questions by knowledge tracing alone, in the form of a model's response.
func (g *Gateway) predictWithoutModel(history *attempts.Recorded, questions []wire.Question, at time.Time) (*modelResponse, error) {
	const noVersion = 0
	seen := &timeline{Recorded: history}
	if err := g.excluder.apply(g.State.Read(), noVersion, seen); err != nil {
		return nil, &finalError{err}
	}
	student, err := g.traceStudent(noVersion, seen)
	if err != nil {
		return nil, &finalError{err}
	}

	response := &modelResponse{timeline: seen, student: student}
	for _, q := range questions {
		response.Asked = append(response.Asked, student.Predict(q, at.UnixMilli()))
	}
	return response, nil
}
