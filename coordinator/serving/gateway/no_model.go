package gateway

import (
	"context"
	"errors"
	"time"

	"cohort/coordinator/serving/attempts"
	"cohort/coordinator/wire"
)

// hasNoModel reports whether the named model has no version that is serving, because it is not deployed or has no routes.
func (g *Gateway) hasNoModel(name string) bool {
	m, err := g.find(name)
	if err == nil {
		return len(m.routes) == 0
	}
	apiErr, ok := errors.AsType[*wire.Error](err)
	return ok && apiErr.Code == wire.CodeNotFound
}

// assessWithoutModel returns a response that has the student's answers and progress, but no predictions. The answers are those
// that the expected version sees, so that stopping a model takes no progress away. If that version's training data is not
// available, they are only the attempts. A zero time means just after the last answer.
func (g *Gateway) assessWithoutModel(ctx context.Context, name string, recorded *attempts.Recorded, at time.Time) (*modelResponse, error) {
	name, version := g.versionFor(name, recorded)
	var seen *timeline
	var err error
	if version != 0 {
		seen, err = g.timelineOf(ctx, name, version, recorded)
	}
	if version == 0 || err != nil {
		version = 0
		seen = &timeline{Recorded: recorded}
		if err := g.excluder.apply(g.State.Read(), version, seen); err != nil {
			return nil, err
		}
	}
	student, outcomes, err := g.traceStudent(version, false, seen)
	if err != nil {
		return nil, err
	}
	return &modelResponse{timeline: seen, student: student, outcomes: outcomes, now: stepQuery{at: at}.request().At}, nil
}

// versionFor returns the model and the version that a student is routed to, or would be routed to if the model had traffic.
// The version is 0 if there is none.
func (g *Gateway) versionFor(name string, recorded *attempts.Recorded) (model string, version int) {
	if m, err := g.find(name); err == nil {
		if versions := m.orderVersions(trafficBucket(recorded.Student)); len(versions) > 0 {
			return m.name, versions[0]
		}
	}
	model = recorded.Scope().Reader().Model
	if model == "" { // the scope is the shared log
		model = g.State.Read().ImpliedModel()
	}
	return model, g.expectedVersion(model)
}
