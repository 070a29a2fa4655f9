package state

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// putFeatures stores a feature set under its pipeline's name. If the set already exists, it becomes the pipeline's
// newest set again; see FeatureSets for the current set.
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

// noteRewrittenFeatures updates the counts of the sets that an erasure has rewritten, after replaceHashes has given them their new
// IDs. It also removes the sets from the cache, because no stage would compute the same bytes.
func (t *tx) noteRewrittenFeatures(sets []wire.FeatureSet) {
	if t.level() < featurelevel.RoutineErasure {
		return
	}
	isRewritten := map[string]bool{}
	for _, set := range sets {
		isRewritten[set.ID] = true
		for _, old := range listRecords[wire.FeatureSet](nil, t.Txn, tableFeatures, "set", set.ID) {
			counted := *old
			counted.Students = set.Students
			counted.Items = set.Items
			t.put(tableFeatures, &counted)
		}
	}
	deleteRecords(t, tableCachedResults, func(cached *wire.CachedResult) bool { return isRewritten[cached.Outputs["features"]] })
}

// makeFeaturesCurrent is called for each stage with a cached result. A cached feature set may come from a backfill or from a run
// before the last, so it replaces the pipeline's current set as a computed set would.
func (t *tx) makeFeaturesCurrent(s *wire.Stage) {
	if s.Kind == stagekind.Features && t.level() >= featurelevel.FeaturePipelines {
		t.putLatestResult(s)
	}
}

// keepsCurrentFeatures reports whether a completed stage must leave its pipeline's current set in place. A regular run outranks
// an experiment. Otherwise the later submission wins, and a retry counts as its original submission.
func (t *tx) keepsCurrentFeatures(s *wire.Stage) bool {
	if s.Kind != stagekind.Features || t.level() < featurelevel.FeaturePipelines {
		return false
	}
	latest := t.latestResult(s.Line)
	if latest == nil {
		return false
	}
	current := t.job(latest.Job)
	if current == nil {
		return false
	}
	j := t.job(s.Job)
	if isRegular := t.view().IsRegularRun(j); isRegular != t.view().IsRegularRun(current) {
		return !isRegular
	}
	return cmp.Or(cmp.Compare(j.Reading.SubmitIndex, current.Reading.SubmitIndex), cmp.Compare(j.At, current.At)) < 0
}

// FeatureSeries returns the Stage.Line of a pipeline's features stages.
func FeatureSeries(pipeline string) string { return "features/" + pipeline }

// FeatureSets lists all feature sets, ordered by pipeline name. A pipeline's current set comes first, and its other sets follow,
// newest first. The current set is the latest result of the pipeline's series; see keepsCurrentFeatures.
func (v *View) FeatureSets(w *Watch) []*wire.FeatureSet {
	sets := allRecords[wire.FeatureSet](v, w, tableFeatures, "id")
	rank := make(map[*wire.FeatureSet]uint64, len(sets))
	for _, f := range sets {
		rank[f] = f.ModifyIndex
		latest, ok := getRecord[wire.LatestResult](v, w, tableLatestResults, FeatureSeries(f.Name))
		if ok && latest.Outputs["features"] == f.ID {
			rank[f] = math.MaxUint64
		}
	}
	slices.SortFunc(sets, func(a, b *wire.FeatureSet) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(rank[b], rank[a]), strings.Compare(a.ID, b.ID))
	})
	return sets
}

// FeatureSet finds a feature set by ID. If there is none, it treats idOrName as a pipeline name and returns that
// pipeline's current set. If an erasure has deleted that set, no other set stands in for it.
func (v *View) FeatureSet(w *Watch, idOrName string) (*wire.FeatureSet, bool) {
	if found := allRecords[wire.FeatureSet](v, w, tableFeatures, "set", idOrName); len(found) > 0 {
		return found[0], true
	}
	for _, f := range v.FeatureSets(w) {
		if f.Name == idOrName && !v.isCurrentSetErased(w, f.Name) {
			return f, true
		}
	}
	return nil, false
}

// isCurrentSetErased reports whether an erasure has deleted a pipeline's current set, and no run has replaced it yet.
func (v *View) isCurrentSetErased(w *Watch, pipeline string) bool {
	latest, ok := getRecord[wire.LatestResult](v, w, tableLatestResults, FeatureSeries(pipeline))
	return ok && latest.Outputs["features"] == "" && v.Level() >= featurelevel.FeaturePipelines
}
