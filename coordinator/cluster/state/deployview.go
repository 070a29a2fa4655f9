package state

import (
	"cmp"
	"maps"
	"slices"

	"cohort/coordinator/wire"
)

// ServeStage is the name of the single stage in a job of kind serve.
const ServeStage = "serve"

// Deployments lists the deployments by model.
func (v *View) Deployments(w *Watch) []*wire.Deployment {
	return allRecords[wire.Deployment](v, w, tableDeployments, "id")
}

// Deployment finds a model's deployment.
func (v *View) Deployment(w *Watch, model string) (*wire.Deployment, bool) {
	return getRecord[wire.Deployment](v, w, tableDeployments, model)
}

// Replicas returns the sorted addresses of a model's ready replicas, by version. Versions without a ready replica are
// omitted.
func (v *View) Replicas(model string) map[int][]string {
	found := map[int][]string{}
	d, ok := v.Deployment(nil, model)
	if !ok {
		return found
	}
	for version, job := range d.Jobs {
		if addrs := readyAddrs(v.Tasks(nil, job, ServeStage)); len(addrs) > 0 {
			found[version] = addrs
		}
	}
	return found
}

// readyAddrs returns the sorted addresses of the tasks that serve.
func readyAddrs(tasks []*wire.Task) []string {
	var addrs []string
	for _, k := range tasks {
		if k.Serves() {
			addrs = append(addrs, k.Addr)
		}
	}
	slices.Sort(addrs)
	return addrs
}

// Refused returns the error with which a MoveTraffic command would be rejected now, or nil.
func (v *View) Refused(c wire.MoveTraffic) *wire.Error {
	_, err := (&tx{Txn: v.txn}).checkTraffic(c)
	return err
}

// DeploymentView returns the user-facing view of a deployment. The caller fills in the live traffic statistics.
func DeploymentView(v *View, w *Watch, d *wire.Deployment) wire.DeploymentView {
	view := wire.DeploymentView{Deployment: *d, Versions: []wire.DeployedVersion{}}
	if order := v.DefaultOrder(w); len(order) > 0 {
		view.Default = order[0].Model == d.Model
	}
	for _, version := range slices.SortedFunc(maps.Keys(d.Jobs), func(a, b int) int { return cmp.Compare(b, a) }) {
		all := v.Tasks(w, d.Jobs[version], ServeStage)
		tasks := WantedReplicas(all)
		row := wire.DeployedVersion{Version: version, Job: d.Jobs[version], Percent: d.Share(version), Wanted: len(tasks), Addrs: readyAddrs(all)}
		row.Ready = len(readyAddrs(tasks))
		if len(row.Addrs) == 0 {
			row.Addrs = []string{}
		}
		row.Reason = unreadyReason(v, w, d.Jobs[version], tasks)
		row.Replicas = listReplicas(all)
		view.Versions = append(view.Versions, row)
	}
	return view
}

// listReplicas returns the user-facing view of a version's tasks.
func listReplicas(tasks []*wire.Task) (replicas []wire.DeployedReplica) {
	for _, k := range tasks {
		r := wire.DeployedReplica{Task: k.ID}
		if k.Status == wire.Running {
			r.Node = k.Node
			r.Addr = k.Addr
		}
		replicas = append(replicas, r)
	}
	return replicas
}

// unreadyReason explains why some replicas are not serving, or returns "" if all are.
func unreadyReason(v *View, w *Watch, job string, tasks []*wire.Task) string {
	for _, k := range tasks {
		switch {
		case k.Serves():
		case k.Reason != "":
			return k.Reason
		case k.Status == wire.Running:
			return "replica " + k.ID + " is loading the model on " + k.Node
		default:
			if s, ok := v.Stage(w, job, ServeStage); ok {
				return s.Reason
			}
		}
	}
	return ""
}
