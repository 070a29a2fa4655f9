package gateway

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"cohort/coordinator/student/advice"
	"cohort/coordinator/wire"
)

// chooseNext handles POST /v1/students/{student}/next on the leader. It predicts the request's candidate questions,
// chooses one, and explains the choice. If the model has no serving version, the predictions come from knowledge
// tracing.
func (g *Gateway) chooseNext(w http.ResponseWriter, r *http.Request) error {
	student, err := studentOf(r)
	if err != nil {
		return err
	}
	request, err := parseNext(r)
	if err != nil {
		return err
	}
	selected, err := parseNextSelection(r)
	if err != nil {
		return err
	}
	at, err := parseDate(request.At, request.Zone, time.Now())
	if err != nil {
		return err
	}
	name := g.resolveModel(r)
	if request.Ordered == nil {
		request.Ordered = new(g.keepsRequestOrder(name))
	}

	query := advice.NewQuery(request)
	step := stepQuery{
		questions:    query.Questions(),
		masteries:    query.Masteries(),
		at:           at,
		planned:      request.At != "",
		brief:        true,
		needsStudent: true,
	}
	endTurn, err := g.turns.take(r.Context(), student)
	if err != nil {
		return err
	}
	defer endTurn()
	response, err := g.predictCandidates(r.Context(), name, student, step)
	if err != nil {
		return err
	}
	predictions, err := response.predictions()
	if err != nil {
		return err
	}

	reply := query.Choose(student, response.student, predictions, at)
	reply.Model = response.model
	reply.Warning = response.timeline.warning
	reply.Beyond = response.isBeyond(reply.Next)
	if response.model.Version != 0 {
		setVersionHeaders(w, response.model.Name, response.model.Version)
	}
	selected.narrowNext(&reply)
	g.markDegraded(w)
	endTurn() // a slow client must not hold the turn
	return writeJSON(w, reply)
}

// predictCandidates asks a model about a student. If the model has no serving version, the response has no predictions.
func (g *Gateway) predictCandidates(ctx context.Context, name, student string, step stepQuery) (*modelResponse, error) {
	history, err := g.historyOf(ctx, name, student)
	if err != nil {
		return nil, err
	}
	if g.hasNoModel(name) {
		return g.assessWithoutModel(ctx, name, history, step.at)
	}
	response, err := g.askAbout(ctx, name, history, (*timeline).end, step)
	if err != nil {
		return nil, modelAPIError(err)
	}
	return response, nil
}

// modelAPIError returns the error to report when askModel fails. An API error or a *finalError is returned unchanged.
// Any other error means that no replica gave a prediction. It becomes wire.CodeNoLeader, whose status is 503, because
// it is not an internal error of the coordinator.
func modelAPIError(err error) error {
	if _, isAPIError := errors.AsType[*wire.Error](err); isAPIError {
		return err
	}
	if _, isFinal := errors.AsType[*finalError](err); isFinal {
		return err
	}
	return apiError(wire.CodeNoLeader, "no model responded: %v", err)
}

// predictions returns the part of the response that package advice reads.
func (a *modelResponse) predictions() (advice.Predictions, error) {
	masteries, err := decodeBySkill[wire.Mastery](a.Mastery)
	confirms := a.model.Version == 0 || a.timeline.Scope().ConfirmsProgress()
	return advice.Predictions{P: a.Asked, Unknown: a.AskedUnknown, Masteries: masteries, ConfirmsProgress: confirms}, err
}

// keepsRequestOrder returns the default of wire.NextRequest.Ordered. It is true if the model is not deployed, or has a starter
// version. The training data of such a model only repeats the order of earlier requests.
func (g *Gateway) keepsRequestOrder(name string) bool {
	m, err := g.find(name)
	if err != nil {
		return true
	}
	m.findStarter.Do(func() {
		m.hasStarter = slices.ContainsFunc(g.State.Read().Versions(nil, m.name), func(v *wire.ModelVersion) bool { return v.Starter })
	})
	return m.hasStarter
}
