package state

import (
	"cmp"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// putFeatures stores a feature set under its pipeline's name. If the set already exists, it becomes the pipeline's
// newest set again.
func (t *tx) putFeatures(features wire.FeatureSet, job string) {
	features.Job = job
	features.CreateIndex = t.index
	features.ModifyIndex = t.index
	features.Created = t.now
	if old := firstRecord[wire.FeatureSet](t.Txn, tableFeatures, "id", features.Name, features.ID); old != nil {
		features.CreateIndex = old.CreateIndex
		features.Created = old.Created
	}
	t.put(tableFeatures, &features)
}

// FeatureSets lists all feature sets, ordered by pipeline name and within a pipeline newest
// first.
func (v *View) FeatureSets(w *Watch) []*wire.FeatureSet {
	sets := allRecords[wire.FeatureSet](v, w, tableFeatures, "id")
	slices.SortFunc(sets, func(a, b *wire.FeatureSet) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(b.ModifyIndex, a.ModifyIndex), strings.Compare(a.ID, b.ID))
	})
	return sets
}

// FeatureSet finds a feature set by ID. If there is none, it treats idOrName as a pipeline name and returns that
// pipeline's newest set.
func (v *View) FeatureSet(w *Watch, idOrName string) (*wire.FeatureSet, bool) {
	if found := allRecords[wire.FeatureSet](v, w, tableFeatures, "set", idOrName); len(found) > 0 {
		return found[0], true
	}
	for _, f := range v.FeatureSets(w) {
		if f.Name == idOrName {
			return f, true
		}
	}
	return nil, false
}
