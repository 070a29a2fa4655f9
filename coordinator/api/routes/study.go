package routes

import (
	"fmt"
	"net/http"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/jobview"
	"cohort/coordinator/service"
	"cohort/coordinator/service/route"
	"cohort/coordinator/wire"
)

func (a *api) studyRoutes() []route.Route {
	return []route.Route{
		route.OnLeader("GET /v1/studies", route.Readers, watchHandler(a, a.listStudies),
			"List hyperparameter searches (studies), newest first, without their trials", route.Limit),
		route.OnLeader("GET /v1/studies/{job}", route.Readers, watchHandler(a, a.getStudy), "Get a hyperparameter search (study) with its trials"),
	}
}

// maxStudies is the default limit for a list of studies.
const maxStudies = 50

func (a *api) listStudies(r *http.Request, v *state.View, on *state.Watch) ([]wire.StudyView, error) {
	limit, err := listLimit(r, maxStudies)
	if err != nil {
		return nil, err
	}
	views := []wire.StudyView{}
	for _, s := range v.Studies(on, limit) {
		views = append(views, jobview.Study(v, on, s, false))
	}
	return views, nil
}

func (a *api) getStudy(r *http.Request, v *state.View, on *state.Watch) (wire.StudyView, error) {
	id := r.PathValue("job")
	j, err := service.FindJob(v, on, id)
	if err != nil {
		return wire.StudyView{}, err
	}
	s, ok := v.StudyOf(on, j.ID)
	if !ok {
		advice := pipelineLineAdvice(j, "tune: {trials: 6, space: {train.lr: {low: 0.002, high: 0.03, log: true}}}")
		return wire.StudyView{}, &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("job %s is not a hyperparameter search%s", j.ID, advice)}
	}
	return jobview.Study(v, on, s, true), nil
}
