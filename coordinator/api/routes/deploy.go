package routes

import (
	"net/http"

	"cohort/coordinator/api/service"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/scheduler/placement"
	"cohort/coordinator/wire"
)

// LiveStats returns, by version of a model, what the gateways have measured lately.
type LiveStats interface {
	Live(model string) map[int]wire.LiveStats
}

func (a *api) serveDeployments() {
	a.handleOnLeader("GET /v1/deployments", a.listDeployments)
	a.handleOnLeader("GET /v1/deployments/{model}", a.getDeployment)
	a.handleOnLeader("POST /v1/deployments/{model}/start", a.startDeployment)
	a.handleOnLeader("POST /v1/deployments/{model}/promote", a.moveTraffic(a.routeToNext))
	a.handleOnLeader("POST /v1/deployments/{model}/rollback", a.moveTraffic(requestRollback))
	a.handleOnLeader("POST /v1/deployments/{model}/traffic", a.moveTraffic(setRoutes))
	a.handleOnLeader("POST /v1/deployments/{model}/stop", a.stopDeployment)
	a.handleOnLeader("POST /v1/tasks/ready", a.reportReady)
}

func (a *api) reportReady(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.TaskReady](r)
	if err != nil {
		return err
	}
	return a.proposeForOutcome(w, r, wire.CmdTaskReady, q)
}

func (a *api) listDeployments(w http.ResponseWriter, r *http.Request) error {
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		views := []wire.DeploymentView{}
		for _, d := range v.Deployments(on) {
			views = append(views, a.deploymentView(v, on, d))
		}
		return views, nil
	})
}

func (a *api) getDeployment(w http.ResponseWriter, r *http.Request) error {
	model := r.PathValue("model")
	return a.readState(w, r, func(v *state.View, on *state.Watch) (any, error) {
		d, ok := v.Deployment(on, model)
		if !ok {
			return nil, notFound("deployment of model", model)
		}
		return a.deploymentView(v, on, d), nil
	})
}

// deploymentView adds the live statistics to the state's view.
func (a *api) deploymentView(v *state.View, on *state.Watch, d *wire.Deployment) wire.DeploymentView {
	view := state.DeploymentView(v, on, d)
	if a.Live == nil {
		return view
	}
	live := a.Live.Live(d.Model)
	for k := range view.Versions {
		if stats, ok := live[view.Versions[k].Version]; ok {
			view.Versions[k].Live = &stats
		}
	}
	return view
}

// startDeployment starts replicas of a version. Without settings it takes those of the present
// deployment, or the defaults.
func (a *api) startDeployment(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.DeployRequest](r)
	if err != nil {
		return err
	}
	model, view := r.PathValue("model"), a.State.Read()
	if q.Default {
		if err := wire.CheckDefaultModel(view.Level()); err != nil {
			return err
		}
	}
	version, public, err := findDeployable(view, model, q.Version)
	if err != nil {
		return err
	}
	if err := service.CheckServable(r.Context(), a.Blobs, version, "deployed"); err != nil {
		return err
	}
	if q.Spec.Replicas == 0 {
		q.Spec = jobfile.DefaultDeploy()
		if d, ok := view.Deployment(nil, model); ok {
			q.Spec = d.Spec
		}
	}
	if err := q.Spec.Check("deploy"); err != nil {
		return invalidRequest("%v", err)
	}
	if err := wire.CheckCacheSize(q.Spec, view.Level()); err != nil {
		return err
	}
	c := wire.StartDeployment{
		Model: model, Version: version.Version, Spec: q.Spec, Auto: q.Auto, Force: q.Force, Reason: q.Reason, CheckIndex: q.CheckIndex,
		Default: q.Default, Unattended: q.Unattended,
	}
	if c.Admin, err = a.isAdmin(r); err != nil {
		return err
	}
	if c.Job, c.Stages, err = placement.Serve(version, public, q.Spec, a.newJobID(wire.ServeName(model, version.Version))); err != nil {
		return err
	}
	return a.proposeForOutcome(w, r, wire.CmdStartDeployment, c)
}

// findDeployable returns a version and the public key with which its replicas check its
// signature. Version 0 means the one in staging, or else in production, or else the newest.
func findDeployable(v *state.View, model string, n int) (*wire.ModelVersion, []byte, error) {
	m, ok := v.Model(nil, model)
	if !ok {
		return nil, nil, notFound("model", model)
	}
	for _, standing := range []int{m.Staging, m.Production} {
		if n == 0 {
			n = standing
		}
	}
	if latest, ok := v.VersionNamed(nil, model, wire.Latest); n == 0 && ok {
		n = latest.Version
	}
	version, ok := v.Version(nil, model, n)
	if !ok {
		return nil, nil, &wire.Error{Code: wire.CodeNotFound, Message: "model " + model + " has no such version"}
	}
	if version.External != nil {
		return nil, nil, version.RefuseExternal()
	}
	key, ok := v.Key(nil, version.Key)
	if !ok {
		return nil, nil, notFound("signing key", version.Key)
	}
	return version, key.Public, nil
}

// moveTraffic returns a handler that moves traffic; what sets the change in the command.
func (a *api) moveTraffic(setChange func(q wire.TrafficRequest, c *wire.MoveTraffic) error) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		q, err := service.ReadJSON[wire.TrafficRequest](r)
		if err != nil {
			return err
		}
		c := wire.MoveTraffic{Model: r.PathValue("model"), Force: q.Force, Reason: q.Reason, CheckIndex: q.CheckIndex}
		if c.Admin, err = a.isAdmin(r); err != nil {
			return err
		}
		if err := setChange(q, &c); err != nil {
			return err
		}
		return a.proposeForOutcome(w, r, wire.CmdMoveTraffic, c)
	}
}

// routeToNext gives all traffic to the new version that this node knows. The index makes the
// command fail if there is another one by then.
func (a *api) routeToNext(_ wire.TrafficRequest, c *wire.MoveTraffic) error {
	d, ok := a.State.Read().Deployment(nil, c.Model)
	switch {
	case !ok:
		return notFound("deployment of model", c.Model)
	case d.Next == 0:
		return &wire.Error{Code: wire.CodeConflict, Message: "model " + c.Model + " has no rollout in progress: start one with \"cohort deploy start\""}
	case c.CheckIndex == 0:
		c.CheckIndex = d.ModifyIndex
	}
	c.Routes = []wire.Route{{Version: d.Next, Percent: 100}}
	return nil
}

// requestRollback rolls the traffic back.
func requestRollback(_ wire.TrafficRequest, c *wire.MoveTraffic) error {
	c.Rollback = true
	return nil
}

// setRoutes divides the traffic as the request says.
func setRoutes(q wire.TrafficRequest, c *wire.MoveTraffic) error {
	c.Routes = q.Routes
	return nil
}

func (a *api) stopDeployment(w http.ResponseWriter, r *http.Request) error {
	q, err := service.ReadJSON[wire.UndeployRequest](r)
	if err != nil {
		return err
	}
	return a.proposeForOutcome(w, r, wire.CmdStopDeployment, wire.StopDeployment{
		Model: r.PathValue("model"), Version: q.Version, Reason: q.Reason, CheckIndex: q.CheckIndex,
	})
}
