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

// hasNoModel reports whether no version serves a model for which the cluster accepts attempts. An unknown name is not
// such a model, because it is probably misspelt.
func (g *Gateway) hasNoModel(ctx context.Context, name, student string) bool {
	m, err := g.find(name)
	if err == nil {
		return len(m.routes) == 0
	}
	if refused, ok := errors.AsType[*wire.Error](err); !ok || refused.Code != wire.CodeNotFound {
		return false
	}
	_, err = g.scopeForAttempts(ctx, name, student)
	return err == nil
}

// predictWithoutModel predicts questions by knowledge tracing alone, in the form of a model's response.
func (g *Gateway) predictWithoutModel(history *attempts.Recorded, list []wire.Question, at time.Time) (*modelResponse, error) {
	a := &modelResponse{seen: &timeline{Recorded: history}}
	if err := g.excluder.apply(g.State.Read(), 0, a.seen); err != nil {
		return nil, &finalError{err}
	}
	student, err := g.traceStudent(0, a.seen)
	if err != nil {
		return nil, &finalError{err}
	}
	a.student = student
	for _, q := range list {
		a.Asked = append(a.Asked, student.Predict(q, at.UnixMilli()))
	}
	return a, nil
}
