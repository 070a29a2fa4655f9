package state

import (
	"slices"

	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// This file applies the rules of package feedrule.

// Feed finds a model's feed. A model has none until one of its versions has had all traffic.
func (v *View) Feed(w *Watch, model string) (*wire.Feed, bool) {
	return getRecord[wire.Feed](v, w, tableFeeds, model)
}

// Feeds lists the feeds by model.
func (v *View) Feeds() []*wire.Feed { return allRecords[wire.Feed](v, nil, tableFeeds, "id") }

func (t *tx) hasFeeds() bool { return t.level() >= featurelevel.CurrentDatasets }

// setFeed stores a changed copy of a model's feed. It creates the feed if necessary.
func (t *tx) setFeed(model string, change func(*wire.Feed)) {
	f := wire.Feed{Model: model, Meta: wire.Meta{CreateIndex: t.index}}
	if old, ok := t.view().Feed(nil, model); ok {
		f = *old
		f.Datasets = slices.Clone(old.Datasets)
	}
	change(&f)
	f.ModifyIndex = t.index
	t.put(tableFeeds, &f)
}

// feedAfterStage is called for each stage that has succeeded.
func (t *tx) feedAfterStage(s *wire.Stage) {
	if !t.hasFeeds() {
		return
	}
	j := t.job(s.Job)
	switch {
	case j.Extends != "": // the job has read nothing
	case s.Kind == stagekind.Extract:
		t.setJob(*j, func(j *wire.Job) {
			j.Reading.ExtractIndex = t.index
			j.Reading.Until = s.Started
		})
		t.reclaimFeed(j)
	case j.RegisterOnly: // only a user's release of its version offers its dataset
	case s.Kind == stagekind.Validate:
		t.offerDataset(j)
	case s.Kind == stagekind.Register && !t.view().factsOf(j).Unattended:
		// The run may have reproduced the version that has all traffic. That undoes a bad export, which only a user may ask for.
		t.offerDataset(j)
	}
}

// feedAfterRelease is called when a version has been promoted or has got traffic, except by a rollback.
func (t *tx) feedAfterRelease(model string, number int) {
	version := t.view().versionInCharge(model)
	if !t.hasFeeds() || version == nil || version.Version != number {
		return
	}
	if t.countPromotions(version) <= 1 {
		t.claimFeed(version)
	}
	producer := t.job(version.Job)
	if producer == nil {
		return
	}
	t.offerDataset(producer)
	for _, j := range slices.Backward(t.view().JobsNamed(nil, producer.Name, maxSearchedJobs)) {
		if j.CreateIndex > producer.CreateIndex && !j.RegisterOnly { // the pipeline has run again while the version waited
			t.offerDataset(j)
		}
	}
}

// versionInCharge returns the version that has all of a model's traffic, or nil. If no version has traffic, it returns the
// production version.
func (v *View) versionInCharge(model string) *wire.ModelVersion {
	number := v.productionOf(model)
	if d, ok := v.Deployment(nil, model); ok && len(d.Routes) > 0 {
		number = versionWithAllTraffic(d.Routes)
	}
	return versionOf(v.txn, model, number)
}

// countPromotions returns how often a version has entered production.
func (t *tx) countPromotions(version *wire.ModelVersion) (n int) {
	for _, c := range t.history(version.Model) {
		if c.Version == version.Version && c.To == wire.Production {
			n++
		}
	}
	return n
}

// claimFeed lets a version's pipeline feed the model, if the model has no feed or the rules allow that.
func (t *tx) claimFeed(version *wire.ModelVersion) {
	v := t.view()
	j := t.job(version.Job)
	if j == nil {
		return
	}
	_, hasFeed := v.Feed(nil, version.Model)
	r := v.feedingRunOf(j)
	if !hasFeed || (r != nil && r.Claims()) {
		t.setFeed(version.Model, func(f *wire.Feed) { f.Pipeline = v.factsOf(j).Pipeline })
	}
}

// reclaimFeed lets a run's pipeline feed the model, if it made the version that has all traffic and the rules allow that.
func (t *tx) reclaimFeed(j *wire.Job) {
	v := t.view()
	r := v.feedingRunOf(j)
	if r == nil || !r.Reclaims() {
		return
	}
	version := v.versionInCharge(r.Feed.Model)
	if version == nil {
		return
	}
	if producer := t.job(version.Job); producer != nil && v.factsOf(producer).Pipeline == j.Name {
		t.setFeed(r.Feed.Model, func(f *wire.Feed) { f.Pipeline = j.Name })
	}
}

// hasScheduledFeed reports whether the feeding pipeline has a schedule that has not moved on to another model.
func (v *View) hasScheduledFeed(f *wire.Feed) bool {
	s, ok := v.Schedule(nil, f.Pipeline)
	if !ok {
		return false
	}
	last, ok := v.Job(nil, s.Run)
	return s.Run == "" || (ok && v.factsOf(last).Model == f.Model)
}

// offerDataset makes a job's validated dataset the current dataset of its model, if the rules allow that.
func (t *tx) offerDataset(j *wire.Job) {
	r := t.view().feedingRunOf(j)
	if r == nil || !r.BecomesCurrent(t.now) {
		return
	}
	if r.MayTakeOver() {
		t.takeOverFeed(r.Feed, j.Name)
		r.Data.Guest = false
	}
	t.moveFeed(r.Feed.Model, r.Data)
}

// moveFeed makes a dataset the current dataset of a model.
func (t *tx) moveFeed(model string, d wire.FedDataset) {
	var changesHistories bool
	var before []wire.FedDataset
	t.setFeed(model, func(f *wire.Feed) {
		before = f.Datasets
		f.Datasets, changesHistories = feedrule.Insert(before, d)
	})
	if changesHistories {
		t.forbidSubtraction(model)
		t.dropOrphans(before)
	}
}

// forbidSubtraction records that the predictions in a model's item sums can no longer be repeated. It also rejects the
// updates that the leader is computing, which may have read both the old and the new histories.
func (t *tx) forbidSubtraction(model string) {
	for _, sums := range t.view().ModelItemSums(model) {
		next := *sums
		next.Inputs = ""
		next.ModifyIndex = t.index
		t.put(tableItemSums, &next)
	}
}
