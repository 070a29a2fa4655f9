package state

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// changeSpec applies new settings to a deployed version, and scales it to spec.Replicas. It does nothing below
// featurelevel.Scaling, or if the settings are unchanged.
func (t *tx) changeSpec(d *wire.Deployment, version int, spec jobfile.DeploySpec) {
	if t.level() < featurelevel.Scaling || reflect.DeepEqual(d.Spec, spec) {
		return
	}
	t.setDeployment(*d, func(d *wire.Deployment) { d.Spec = spec })
	t.resizeVersion(d, version, spec)
}

// resizeVersion gives a version the number of replicas and the cache size of spec. d has the settings before the change.
func (t *tx) resizeVersion(d *wire.Deployment, version int, spec jobfile.DeploySpec) {
	resizesCache := spec.CacheMB != d.Spec.CacheMB
	job := d.Jobs[version]
	s := t.stage(job, ServeStage)
	if s == nil || s.Status.Final() {
		return
	}
	t.setStage(*s, func(s *wire.Stage) {
		s.Tasks = spec.Replicas
		if resizesCache {
			s.Settings = withCacheMB(s.Settings, spec.CacheMB)
		}
	})
	t.scaleReplicas(job, spec.Replicas)
}

// scaleStandby gives a version that was kept for a rollback the deployment's number of replicas, which may have changed
// since the version last had traffic.
func (t *tx) scaleStandby(model string, version int) {
	if t.level() < featurelevel.StandbyVersions {
		return
	}
	d := t.deployment(model)
	s := t.stage(d.Jobs[version], ServeStage)
	if s == nil || s.Status.Final() || s.Tasks == d.Spec.Replicas {
		return
	}
	t.setStage(*s, func(s *wire.Stage) { s.Tasks = d.Spec.Replicas })
	t.scaleReplicas(s.Job, d.Spec.Replicas)
}

// restoreReplicaCount resets a deployment's number of replicas to that of the serving version, after a rollout with other
// settings was abandoned.
func (t *tx) restoreReplicaCount(model string) {
	d := t.deployment(model)
	s := t.stage(d.Jobs[d.Base()], ServeStage)
	if t.level() >= featurelevel.StandbyVersions && s != nil && s.Tasks != d.Spec.Replicas {
		t.setDeployment(*d, func(d *wire.Deployment) { d.Spec.Replicas = s.Tasks })
	}
}

// scaleReplicas adds or deletes tasks of a serve job until it has the given number of replicas.
func (t *tx) scaleReplicas(job string, replicas int) {
	tasks := t.tasks(job, ServeStage)
	wanted := WantedReplicas(tasks)
	index := 0
	for len(wanted) < replicas {
		index = nextFreeIndex(tasks, index)
		added := t.newTask(job, ServeStage, index)
		t.put(tableTasks, added)
		wanted = append(wanted, added)
		index++
	}
	t.dropReplicas(tasks, wanted, len(wanted)-replicas)
}

// withCacheMB returns the settings of a serve stage with the cache size set to mb. Replicas that are already running
// keep their current cache size.
func withCacheMB(settings json.RawMessage, mb int64) json.RawMessage {
	var set wire.ServeSettings
	if json.Unmarshal(settings, &set) != nil {
		return settings // the replica will report the invalid settings
	}
	set.CacheMB = mb
	return must(json.Marshal(set))
}

// dropReplicas deletes count of the replicas in wanted, along with their successors, which it finds in tasks. It
// deletes nothing if count is not positive. It picks replicas that are not serving first, and then the newest. Workers
// stop the deleted tasks.
func (t *tx) dropReplicas(tasks, wanted []*wire.Task, count int) {
	slices.SortFunc(wanted, func(a, b *wire.Task) int {
		switch {
		case a.Addr == "" && b.Addr != "":
			return -1
		case a.Addr != "" && b.Addr == "":
			return 1
		}
		return cmp.Or(cmp.Compare(b.CreateIndex, a.CreateIndex), cmp.Compare(b.Index, a.Index))
	})
	for _, replica := range wanted[:max(count, 0)] {
		if successor := successorOf(tasks, replica.ID); successor != nil {
			t.remove(tableTasks, successor)
		}
		t.remove(tableTasks, replica)
	}
}
