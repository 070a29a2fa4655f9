package state

import (
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// scheduledDatasetOf returns the value of wire.Assignment.Scheduled: the newest dataset of the schedule that feeds the model, if another
// job registers a version. A job that reads the schedule's source with its columns sees only corrections that the schedule will see too.
// The schedule's own run is compared only after an edit of its ID columns.
func (v *View) scheduledDatasetOf(s *wire.Stage) *wire.FedDataset {
	if s.Kind != stagekind.Register || s.Facts == nil || v.Level() < featurelevel.RetaggedVersions {
		return nil
	}
	j, _ := v.Job(nil, s.Job)
	feed, ok := v.Feed(nil, s.Facts.Model)
	if !ok || !v.hasScheduledFeed(feed) {
		return nil
	}
	if j.Schedule != "" || (j.Name == feed.Pipeline && v.mayFeed(j)) {
		return v.datasetOfReplacedColumns(feed, v.factsOf(j).IDColumns)
	}
	_, isRetraining := v.retrainedVersion(j, feed.Model)
	hasSameSource := !s.Facts.HasUpload && s.Facts.Source == v.findLastReading(feed.Pipeline).facts.Source
	k := slices.IndexFunc(feed.Datasets, func(d wire.FedDataset) bool { return !d.Guest && d.Course == s.Facts.Course })
	if isRetraining || hasSameSource || k < 0 || feed.Datasets[k].HasOnlyAttempts() {
		return nil
	}
	return &feed.Datasets[k]
}

// datasetOfReplacedColumns returns the newest dataset with the ID columns of the production version, or nil if the schedule still has
// those columns. A comparison with it tells an edit that re-tags skills from one that follows a renamed column.
func (v *View) datasetOfReplacedColumns(feed *wire.Feed, columns string) *wire.FedDataset {
	production, ok := v.VersionNamed(nil, feed.Model, string(wire.Production))
	if !ok || production.IDColumns == "" || production.IDColumns == columns {
		return nil
	}
	k := slices.IndexFunc(feed.Datasets, func(d wire.FedDataset) bool { return d.IDColumns == production.IDColumns && d.Fits(production) })
	if k < 0 {
		return nil
	}
	return &feed.Datasets[k]
}

// retagsOf returns the value of a new version's Retags, which its worker has set unless the version is a retraining.
func (t *tx) retagsOf(version *wire.ModelVersion) string {
	if old, ok := t.view().retrainedVersion(t.job(version.Job), version.Model); ok {
		return old.Retags
	}
	return version.Retags
}
