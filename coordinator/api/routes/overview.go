package routes

import (
	"net/http"

	"cohort/coordinator/cluster/explain"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

const (
	// maxOpen is the maximum number of unfinished jobs in an overview, and overviewStages is the number of stages per
	// job.
	maxOpen        = 20
	overviewStages = 3
)

// getOverview returns the production models, the running jobs and the items that need attention. They share one route,
// because a browser has only a few connections available for blocking queries.
func (a *api) getOverview(_ *http.Request, v *state.View, on *state.Watch) (wire.Overview, error) {
	o := wire.Overview{Production: a.productionModels(v, on), Open: []wire.JobView{}}
	o.Attention = explain.Attention(v, on, a.Now().UnixMilli())
	open := v.ActiveJobs(on)
	o.OpenLeftOut = max(0, len(open)-maxOpen)
	for _, j := range open[:len(open)-o.OpenLeftOut] {
		view := a.jobViews.Listed(v, on, j, overviewStages, []string{}) // results may be long
		view.Spec = ""
		o.Open = append(o.Open, view)
	}
	return o, nil
}

// productionModels returns the models that are deployed, and the models that were never deployed but have a production
// version. A model whose deployment has ended is omitted, although its version keeps the production stage.
func (a *api) productionModels(v *state.View, on *state.Watch) []wire.ProductionModel {
	all := []wire.ProductionModel{}
	for _, m := range v.Models(on) {
		p := wire.ProductionModel{Model: *m}
		if version, ok := v.Version(on, m.Name, m.Production); ok {
			p.AUC = version.AUC
			p.Starter = version.Starter
		}
		if d, ok := v.Deployment(on, m.Name); ok {
			if d.Status == wire.Ended {
				continue
			}
			p.Deployment = new(a.deploymentView(v, on, d))
		}
		if m.Production > 0 || p.Deployment != nil {
			all = append(all, p)
		}
	}
	return all
}
