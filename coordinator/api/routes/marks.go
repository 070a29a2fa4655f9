package routes

import (
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/wire"
)

// markJob changes a job's nickname, note, star, or that it is dismissed.
func (a *api) markJob(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.MarkJob](r)
	if err != nil {
		return err
	}
	if err := q.Validate(); err != nil {
		return err
	}
	v := a.State.Read()
	if err := service.CheckLevel(v, wire.CmdMarkJob); err != nil {
		return err
	}
	j, err := service.FindJob(v, nil, r.PathValue("job"))
	if err != nil {
		return err
	}
	q.Job = j.ID
	return a.proposeForID(w, r, wire.CmdMarkJob, q)
}
