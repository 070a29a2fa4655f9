package state

import (
	"slices"

	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/wire"
)

// startFeeds gives each model a feed when the cluster reaches featurelevel.CurrentDatasets.
func (t *tx) startFeeds() {
	for _, version := range t.view().AllVersions() {
		if columns := t.idColumnsOf(version); columns != "" {
			t.putVersion(*version, func(v *wire.ModelVersion) { v.IDColumns = columns })
		}
	}
	for _, m := range t.view().Models(nil) {
		t.startFeed(m.Name)
	}
}

// startFeed finds a model's feeding pipeline in its history, and takes the datasets of the serving versions.
func (t *tx) startFeed(model string) {
	serving := t.view().servingVersions(model)
	if len(serving) == 0 {
		return
	}
	for _, n := range append(t.replayHistory(model).Past, serving[0].Version) {
		if version := t.version(model, n); version != nil {
			t.claimFeed(version)
		}
	}

	var datasets []wire.FedDataset
	for k, version := range serving {
		e, isEvaluated := t.view().Evaluation(nil, version.Evaluation)
		isLossyCanary := k > 0 && isEvaluated && e.LostHistory != nil
		if d, ok := t.view().ownDatasetOf(version); ok && !isLossyCanary {
			datasets = append(datasets, d)
		}
	}
	slices.SortStableFunc(datasets, feedrule.CompareAge)
	for _, d := range datasets {
		t.moveFeed(model, d)
	}
}

// servingVersions returns the versions that have traffic, with a canary last. If there are none, it returns the production
// version.
func (v *View) servingVersions(model string) (all []*wire.ModelVersion) {
	numbers := []int{v.productionOf(model)}
	if d, ok := v.Deployment(nil, model); ok && len(d.Routes) > 0 {
		numbers[0] = d.Base()
		if d.Share(d.Next) > 0 {
			numbers = append(numbers, d.Next)
		}
	}
	for _, n := range numbers {
		if version, ok := v.Version(nil, model, n); ok {
			all = append(all, version)
		}
	}
	return all
}

// ownDatasetOf describes a version's own dataset. ok is false if it has none, or if an earlier release has retried the
// version's job in place.
func (v *View) ownDatasetOf(version *wire.ModelVersion) (d wire.FedDataset, ok bool) {
	register, ok := v.Stage(nil, version.Job, registerStage)
	if !ok || register.Outputs["manifest"] != version.Manifest {
		return d, false
	}
	j, _ := v.Job(nil, version.Job)
	d = v.describeDataset(j, register.Resolved["dataset"], register.Resolved["extraction"])
	if r := version.Remaining; r != nil {
		d = v.describeDataset(j, r.Dataset, r.Extraction)
	}
	d.Course = version.Course
	return d, d.Dataset != ""
}
