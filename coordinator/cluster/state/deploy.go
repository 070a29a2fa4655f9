package state

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// A deployment records which versions of a model have replicas, and how traffic is split among them. A version's
// replicas are the tasks of one job of kind serve.

func (t *tx) deployment(model string) *wire.Deployment {
	return firstRecord[wire.Deployment](t.Txn, tableDeployments, "id", model)
}

// setDeployment stores a copy of a deployment after calling change on it. The copy has its own Routes and Jobs, so
// change may modify them.
func (t *tx) setDeployment(d wire.Deployment, change func(*wire.Deployment)) {
	before := d.Routes
	d.Routes = slices.Clone(d.Routes)
	d.Jobs = maps.Clone(d.Jobs)
	if d.Jobs == nil {
		d.Jobs = map[int]string{}
	}
	change(&d)
	if d.CreateIndex == 0 {
		d.CreateIndex = t.index
	}
	d.ModifyIndex = t.index
	t.put(tableDeployments, &d)
	t.recordTrafficEnds(&d, before)
}

// checkDeployment returns a model's deployment. It returns an error if there is none, or if checkIndex is neither 0 nor
// the deployment's ModifyIndex.
func (t *tx) checkDeployment(model string, checkIndex uint64) (*wire.Deployment, *wire.Error) {
	d := t.deployment(model)
	switch {
	case d == nil:
		return nil, refuseWith(wire.CodeNotFound, "model %q is not deployed", model)
	case checkIndex != 0 && checkIndex != d.ModifyIndex:
		return nil, refuseStaleIndex("deployment "+model, d.ModifyIndex, checkIndex)
	}
	return d, nil
}

// refuseUndeployed returns the error for a command on a version that has no replicas.
func refuseUndeployed(model string, version int) *wire.Error {
	return refuseWith(wire.CodeConflict, "version %d of model %s has no replicas: start it first", version, model)
}

// versionWithAllTraffic returns the version that receives all traffic, or 0 if the traffic is split or there are no
// routes.
func versionWithAllTraffic(routes []wire.Route) int {
	if len(routes) == 1 {
		return routes[0].Version
	}
	return 0
}

// normalizeRoutes sorts routes by version and drops routes with 0%. It returns an error unless the routes sum to 100%.
func normalizeRoutes(routes []wire.Route) ([]wire.Route, *wire.Error) {
	normalized := []wire.Route{}
	sum := 0
	for _, r := range routes {
		if r.Percent < 0 || r.Percent > 100 {
			return nil, refuseWith(wire.CodeInvalid, "version %d is to have %d %% of the traffic; want 0 to 100", r.Version, r.Percent)
		}
		if slices.ContainsFunc(normalized, func(s wire.Route) bool { return s.Version == r.Version }) {
			return nil, refuseWith(wire.CodeInvalid, "version %d is routed twice", r.Version)
		}
		sum += r.Percent
		if r.Percent > 0 {
			normalized = append(normalized, r)
		}
	}
	if sum != 100 {
		return nil, refuseWith(wire.CodeInvalid, "routes sum to %d %%, want 100", sum)
	}
	slices.SortFunc(normalized, func(a, b wire.Route) int { return cmp.Compare(a.Version, b.Version) })
	return normalized, nil
}

// taskReady stores the address at which a service task serves.
func (t *tx) taskReady(c wire.TaskReady) (string, *wire.Error) {
	task, refused := t.checkToken(c.Task, c.Token)
	switch {
	case refused != nil:
		return "", refused
	case t.stage(task.Job, task.Stage).Run != jobfile.Service:
		return "", refuseWith(wire.CodeInvalid, "task %s is of no service", c.Task)
	}
	if task.Addr != c.Addr {
		t.setTask(*task, func(task *wire.Task) { task.Addr = c.Addr })
	}
	return task.ID, nil
}
