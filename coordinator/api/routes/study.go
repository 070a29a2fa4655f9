package routes

import (
	"fmt"
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func (a *api) serveStudies() {
	a.handleOnLeader("GET /v1/studies", a.listStudies)
	a.handleOnLeader("GET /v1/studies/{job}", a.getStudy)
}

// mostStudies is how many studies are listed without the parameter limit.
const mostStudies = 50

func (a *api) listStudies(w http.ResponseWriter, r *http.Request) error {
	limit, err := listLimit(r, mostStudies)
	if err != nil {
		return err
	}
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		views := []wire.StudyView{}
		for _, s := range v.Studies(on, limit) {
			views = append(views, state.StudyView(v, on, s, false))
		}
		return views, nil
	})
}

func (a *api) getStudy(w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("job")
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		j, err := service.FindJob(v, on, id)
		if err != nil {
			return nil, err
		}
		s, ok := v.StudyOf(on, j.ID)
		if !ok {
			return nil, &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf("job %s is not a hyperparameter search: its job file has no tune section with trials", j.ID)}
		}
		return state.StudyView(v, on, s, true), nil
	})
}
