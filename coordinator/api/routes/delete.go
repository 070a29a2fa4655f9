package routes

import (
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// deleteJob deletes a job that has ended. It refuses where something needs the job, and where its
// name is that of several jobs: the newest one is seldom the one that is to go.
func (a *api) deleteJob(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.DeleteRequest](r)
	if err != nil {
		return err
	}
	v, ref := a.State.Read(), r.PathValue("job")
	j, err := service.FindJob(v, nil, ref)
	if err != nil {
		return err
	}
	if named := v.JobsNamed(nil, ref, 2); len(named) > 1 && j.ID != ref {
		return &wire.Error{Code: wire.CodeConflict, Message: "several jobs are named " + ref + ": specify a job id, such as " + named[1].ID}
	}
	return a.commitDeletion(w, r, v, wire.DeleteJobs{Jobs: []string{j.ID}, Reason: q.Reason}, j.ID)
}

// deleteDataset deletes a data set, and with WithJobs the ended jobs that have read it.
func (a *api) deleteDataset(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.DeleteRequest](r)
	if err != nil {
		return err
	}
	v, ref := a.State.Read(), r.PathValue("id")
	d, err := findDataset(v, nil, ref)
	if err != nil {
		return err
	}
	c := wire.DeleteJobs{Datasets: []string{d.ID}, Reason: q.Reason}
	if q.WithJobs {
		c.Jobs = v.DatasetJobs(d.ID)
	}
	return a.commitDeletion(w, r, v, c, d.ID)
}

// commitDeletion commits the deletion and answers with the id of what was deleted.
func (a *api) commitDeletion(w http.ResponseWriter, r *http.Request, v *state.View, c wire.DeleteJobs, id string) error {
	if v.Level() < wire.CmdDeleteJobs.Level() {
		return &wire.Error{Code: wire.CodeConflict, Message: `the cluster upgrade is not finished: run "cohort operator upgrade finish"`}
	}
	out, err := a.propose(r, wire.CmdDeleteJobs, c)
	if err != nil {
		return err
	}
	return writeAnswer(w, out.Index, wire.SubmitReply{ID: id, Index: out.Index})
}
