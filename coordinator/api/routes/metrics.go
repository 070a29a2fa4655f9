package routes

import (
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

func (a *api) serveMetrics() {
	a.handleOnLeader("GET /v1/jobs/{job}/metrics", a.getJobMetrics)
	a.handleOnLeader("GET /v1/jobs/{job}/predictions", a.getPredictions)
	a.handleOnLeader("GET /v1/jobs/{job}/scores", a.getScores)
	a.handleOnLeader("GET /v1/compare", a.compareJobs)
	a.handleOnLeader("POST /v1/tasks/epochs", a.putEpochs)
}

func (a *api) getJobMetrics(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		j, err := service.FindJob(v, on, r.PathValue("job"))
		if err != nil {
			return nil, err
		}
		return v.JobMetrics(on, j), nil
	})
}

// putEpochs stores the metrics of epochs. Below the feature level of the command it refuses at once,
// so that the worker does not wait for the upgrade but sends them again later.
func (a *api) putEpochs(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.PutEpochs](r)
	if err != nil {
		return err
	}
	if a.State.Read().Level() < wire.CmdPutEpochs.Level() {
		return &wire.Error{Code: wire.CodeConflict, Message: "epoch metrics cannot be stored until the cluster upgrade is finished"}
	}
	return a.proposeForOutcome(w, r, wire.CmdPutEpochs, q)
}
