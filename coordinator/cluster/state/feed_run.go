package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"cohort/coordinator/cluster/feedrule"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// feedingRun is a pipeline's run whose dataset could become the current dataset of a model.
type feedingRun struct {
	feedrule.Run
	validation wire.Status
}

// feedingRunOf returns nil for a backfill, a retraining, an extended study, and any job that registers no model with a feed.
func (v *View) feedingRunOf(j *wire.Job) *feedingRun {
	validate, validates := v.Stage(nil, j.ID, validateStage)
	register, registers := v.Stage(nil, j.ID, registerStage)
	if !validates || !registers || register.Kind != stagekind.Register || v.IsBackfillRun(j) || j.Extends != "" {
		return nil
	}
	facts := v.factsOf(j)
	feed, ok := v.Feed(nil, facts.Model)
	if !ok {
		return nil
	}
	serving := v.versionInCharge(feed.Model)
	_, isScheduled := v.Schedule(nil, j.Name)
	r := feedrule.Run{
		Level:           v.Level(),
		Feed:            feed,
		Data:            v.describeDataset(j, validate.Outputs["dataset"], validate.Resolved["extraction"]),
		Loss:            v.countedLoss(j.ID, validate.Loss, validate.Result),
		End:             facts.End,
		Regular:         v.mayFeed(j),
		Validated:       validate.Status == wire.Done,
		HasTraffic:      serving != nil && register.Status == wire.Done && register.Outputs["manifest"] == serving.Manifest,
		Scheduled:       isScheduled,
		FeederScheduled: v.hasScheduledFeed(feed),
		Continuing:      v.continuesFeed(facts, feed),
	}
	r.Data.Course = facts.Course
	r.Data.Guest = j.Name != feed.Pipeline || !r.Regular
	r.Data.Reading.Until = cmp.Or(facts.End, r.Data.Reading.Until)
	return &feedingRun{Run: r, validation: validate.Status}
}

// mayFeed reports whether a job is a regular run that may change its model's histories without a release.
func (v *View) mayFeed(j *wire.Job) bool { return !j.RegisterOnly && v.IsRegularRun(j) }

// describeDataset describes a dataset that a job has read.
func (v *View) describeDataset(j *wire.Job, dataset, extraction string) wire.FedDataset {
	facts := v.factsOf(j)
	d := wire.FedDataset{
		Dataset:    dataset,
		Extraction: extraction,
		IDColumns:  facts.IDColumns,
		Revision:   blobFingerprint(dataset),
		Job:        j.ID,
		JobAt:      j.At,
		Reading:    j.Reading,
	}
	d.Reading.Until = cmp.Or(d.Reading.Until, j.At)
	if extract, ok := v.Stage(nil, j.ID, extractStage); ok {
		dataset = cmp.Or(dataset, extract.Outputs["dataset"])
		if upload := uploadOf(extract); upload != "" {
			d.Upload = blobFingerprint(upload + extract.Inputs["lookup"])
		}
	} else if facts.HasUpload {
		d.Upload = d.Revision
	}
	if record, ok := v.Dataset(nil, dataset); ok { // an erasure may have replaced the record during the run
		d.Mask = record.Mask
	}
	return d
}

// factsOf describes a job for the rules of the feed.
func (v *View) factsOf(j *wire.Job) wire.RunFacts {
	if facts := v.storedFacts(j.ID); facts != nil {
		return *facts
	}
	return v.deriveFacts(j)
}

// storedFacts returns the facts that were submitted with a job, or nil.
func (v *View) storedFacts(job string) *wire.RunFacts {
	if register, ok := v.Stage(nil, job, registerStage); ok {
		return register.Facts
	}
	return nil
}

// idColumnsOf returns the value of a version's IDColumns.
func (t *tx) idColumnsOf(version *wire.ModelVersion) string {
	j := t.job(version.Job)
	if !t.hasFeeds() || j == nil || version.Starter {
		return ""
	}
	return t.view().factsOf(j).IDColumns
}

// followsSchedule returns the value of a version's FollowsSchedule.
func (t *tx) followsSchedule(version *wire.ModelVersion) bool {
	j := t.job(version.Job)
	if t.level() < featurelevel.ScheduledHistories || j == nil || j.Schedule != "" {
		return false
	}
	v := t.view()
	if old, ok := v.retrainedVersion(j, version.Model); ok {
		return old.FollowsSchedule
	}
	f, ok := v.Feed(nil, version.Model)
	return ok && v.hasScheduledFeed(f)
}

// retrainedVersion finds the version that a job retrains after an erasure.
func (v *View) retrainedVersion(j *wire.Job, model string) (*wire.ModelVersion, bool) {
	for _, s := range v.Stages(nil, j.ID) {
		var set wire.PromoteSettings
		if s.Kind == stagekind.Promote && json.Unmarshal(s.Settings, &set) == nil && set.Replaces != 0 {
			return v.Version(nil, model, set.Replaces)
		}
	}
	return nil, false
}

// uploadOf returns the hash of an extract stage's upload, or of the dataset that stands in for an erased upload. It returns
// "" if the stage reads only a source.
func uploadOf(extract *wire.Stage) string {
	if extract.Inputs["events"] == wire.ErasedFile {
		return extract.Outputs["dataset"]
	}
	return cmp.Or(extract.Inputs["events"], extract.Inputs[stagekind.Cleaned+"dataset"])
}

// blobFingerprint identifies a blob without referring to it, so that retention and erasures ignore the value.
func blobFingerprint(hash string) string {
	if hash == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(hash))
	return hex.EncodeToString(sum[:8])
}
