package explain

import (
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/wire"
)

// DeploymentView returns the user-facing view of a deployment. The caller fills in the live traffic statistics.
func DeploymentView(v *state.View, w *state.Watch, d *wire.Deployment) wire.DeploymentView {
	view := wire.DeploymentView{Deployment: *d, Versions: []wire.DeployedVersion{}}
	view.Default = v.DefaultModel(w) == d.Model
	versions := slices.Sorted(maps.Keys(d.Jobs))
	for _, version := range slices.Backward(versions) {
		view.Versions = append(view.Versions, deployedVersionView(v, w, d, version))
	}
	return view
}

// deployedVersionView returns the user-facing view of one version of a deployment.
func deployedVersionView(v *state.View, w *state.Watch, d *wire.Deployment, version int) wire.DeployedVersion {
	job := d.Jobs[version]
	tasks := v.Tasks(w, job, state.ServeStage)
	wanted := state.WantedReplicas(tasks)
	view := wire.DeployedVersion{
		Version:  version,
		Job:      job,
		Percent:  d.Share(version),
		Wanted:   len(wanted),
		Ready:    countServing(wanted),
		Addrs:    v.Replicas(d.Model)[version],
		Reason:   unreadyReason(v, w, job, wanted),
		Replicas: listReplicas(tasks),
	}
	if len(view.Addrs) == 0 {
		view.Addrs = []string{} // encoded as [], not as null
	}
	return view
}

func countServing(tasks []*wire.Task) (count int) {
	for _, task := range tasks {
		if task.Serves() {
			count++
		}
	}
	return count
}

// listReplicas returns the user-facing view of a version's tasks.
func listReplicas(tasks []*wire.Task) (replicas []wire.DeployedReplica) {
	for _, task := range tasks {
		r := wire.DeployedReplica{Task: task.ID}
		if task.Status == wire.Running {
			r.Node = task.Node
			r.Addr = task.Addr
		}
		replicas = append(replicas, r)
	}
	return replicas
}

// unreadyReason explains why some replicas are not serving, or returns "" if all are.
func unreadyReason(v *state.View, w *state.Watch, job string, tasks []*wire.Task) string {
	for _, task := range tasks {
		switch {
		case task.Serves():
			continue
		case task.Reason != "":
			return task.Reason
		case task.Status == wire.Running:
			return "replica " + task.ID + " is loading the model on " + task.Node
		default:
			if s, ok := v.Stage(w, job, state.ServeStage); ok {
				return v.WithWaitReason(w, s).Reason
			}
		}
	}
	return ""
}

// DescribeCancelledRollout says that the command with the given index has cancelled a model's rollout, or returns "". before is a
// state from before that command.
func DescribeCancelledRollout(v, before *state.View, model string, index uint64) string {
	old, wasDeployed := before.Deployment(nil, model)
	d, isDeployed := v.Deployment(nil, model)
	if !wasDeployed || !isDeployed || old.Next == 0 || d.Next == old.Next || d.ModifyIndex != index {
		return ""
	}
	text := fmt.Sprintf("the rollout of %s@%d was cancelled", model, old.Next)
	if d.Base() == 0 {
		return fmt.Sprintf(`%s; no version is serving until you run "cohort deploy start %s@production"`, text, model)
	}
	return fmt.Sprintf("%s; version %d has all traffic", text, d.Base())
}
