package state

import (
	"slices"

	"cohort/coordinator/wire"
)

// noteErasureInFeeds is called before an erasure replaces the hashes in all records.
func (t *tx) noteErasureInFeeds(c wire.Erase) {
	for _, f := range t.view().Feeds() {
		for k, d := range f.Datasets {
			if _, isReplaced := c.Replaced[d.Dataset]; isReplaced {
				t.setFeed(f.Model, func(f *wire.Feed) { f.Datasets[k].ErasedIndex = t.index })
			}
			if slices.Contains(c.OthersChanged, d.Dataset) {
				t.resetModelSums(f.Model)
			}
		}
	}
}

func (t *tx) resetModelSums(model string) {
	for _, sums := range t.view().ModelItemSums(model) {
		t.resetSums(sums)
	}
}

// modelFedWith returns the name of a model whose feed has a dataset, or "".
func (v *View) modelFedWith(dataset string) string {
	for _, f := range v.Feeds() {
		if slices.ContainsFunc(f.Datasets, func(d wire.FedDataset) bool { return d.Dataset == dataset }) {
			return f.Model
		}
	}
	return ""
}

// releaseFromFeeds removes a dataset that a user deletes from the feeds in which it is not in use.
func (t *tx) releaseFromFeeds(dataset string) {
	isDeleted := func(d wire.FedDataset) bool { return d.Dataset == dataset }
	for _, f := range t.view().Feeds() {
		isFirstChoiceOf := func(v *wire.ModelVersion) bool { return slices.IndexFunc(f.DatasetsOf(v), isDeleted) == 0 }
		isSuperseded := slices.IndexFunc(f.Datasets, isDeleted) > 0
		if isSuperseded && !slices.ContainsFunc(t.view().servingVersions(f.Model), isFirstChoiceOf) {
			t.setFeed(f.Model, func(f *wire.Feed) { f.Datasets = slices.DeleteFunc(f.Datasets, isDeleted) })
			t.forbidSubtraction(f.Model)
		}
	}
}

// deleteFeed deletes a model's feed, if it has one.
func (t *tx) deleteFeed(model string) {
	if f, ok := t.view().Feed(nil, model); ok {
		t.remove(tableFeeds, f)
		t.dropOrphans(f.Datasets)
	}
}

// dropOrphans deletes the records of datasets that have left a feed, if only the feed has kept them.
func (t *tx) dropOrphans(left []wire.FedDataset) {
	for _, d := range left {
		record := t.dataset(d.Dataset)
		if record == nil || record.Imported || t.job(d.Job) != nil || t.reasonToKeepDataset(d.Dataset) != "" {
			continue
		}
		mentions := t.findSurvivingMentions(nil, map[string]bool{d.Dataset: true})
		if !mentions[mentionFile+d.Dataset] {
			t.remove(tableDatasets, record)
		}
	}
}
