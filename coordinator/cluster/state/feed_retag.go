package state

import (
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// scheduledDatasetOf returns the value of wire.Assignment.Scheduled: the newest dataset of the schedule that feeds the model, if another
// job registers a version. A job that reads the schedule's source with its columns sees only corrections that the schedule will see too.
func (v *View) scheduledDatasetOf(s *wire.Stage) *wire.FedDataset {
	if s.Kind != stagekind.Register || s.Facts == nil || v.Level() < featurelevel.RetaggedVersions {
		return nil
	}
	j, _ := v.Job(nil, s.Job)
	feed, ok := v.Feed(nil, s.Facts.Model)
	if !ok || !v.hasScheduledFeed(feed) || j.Schedule != "" || (j.Name == feed.Pipeline && v.mayFeed(j)) {
		return nil
	}
	_, isRetraining := v.retrainedVersion(j, feed.Model)
	hasSameSource := !s.Facts.HasUpload && s.Facts.Source == v.findLastReading(feed.Pipeline).facts.Source
	k := slices.IndexFunc(feed.Datasets, func(d wire.FedDataset) bool { return !d.Guest && d.Course == s.Facts.Course })
	if isRetraining || hasSameSource || k < 0 || feed.Datasets[k].HasOnlyAttempts() {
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
