package routes

import (
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/experiments/datasets"
	"cohort/coordinator/wire"
)

func (a *api) serveDatasets() {
	a.counter = datasets.NewCounter(a.Blobs)
	a.handleOnLeader("GET /v1/datasets", a.listDatasets)
	a.handleOnLeader("GET /v1/datasets/{id}", a.getDataset)
	a.handleOnLeader("GET /v1/datasets/{id}/counts", a.getDatasetCounts)
	a.handleOnLeader("GET /v1/datasets/{id}/lineage", a.getDatasetLineage)
	a.handleOnLeader("POST /v1/datasets/{id}/delete", a.deleteDataset)
}

func (a *api) listDatasets(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		if all := v.Datasets(on); all != nil {
			return all, nil
		}
		return []wire.Dataset{}, nil
	})
}

// findDataset returns the data set whose id is ref, or begins with it.
func findDataset(v *state.View, on *state.Watch, ref string) (*wire.Dataset, error) {
	d, candidates := v.FindDataset(on, ref)
	return service.FoundOne(d, "dataset", ref, candidates)
}

func (a *api) getDataset(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		return findDataset(v, on, r.PathValue("id"))
	})
}

func (a *api) getDatasetCounts(w http.ResponseWriter, r *http.Request) error {
	v := a.State.Read()
	d, err := findDataset(v, nil, r.PathValue("id"))
	if err != nil {
		return err
	}
	counts, err := a.counter.Count(r.Context(), d.ID)
	if err != nil {
		return err
	}
	return writePacked(w, r, v.Index(), counts)
}

func (a *api) getDatasetLineage(w http.ResponseWriter, r *http.Request) error {
	ctx := r.Context()
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		d, err := findDataset(v, on, r.PathValue("id"))
		if err != nil {
			return nil, err
		}
		return datasets.Tracer{View: v, Watch: on, Blobs: a.Blobs, SeesStudents: seesStudents(r)}.Trace(ctx, d.ID)
	})
}
