package state

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// feedingRun is a pipeline's run whose dataset could become the current dataset of a model.
type feedingRun struct {
	feed               *wire.Feed
	validate, register *wire.Stage
	data               wire.FedDataset // incomplete until the validation has succeeded
}

// feedingRunOf returns nil for a backfill, a retraining, and any job that registers no model with a feed.
func (v *View) feedingRunOf(j *wire.Job) *feedingRun {
	validate, validates := v.Stage(nil, j.ID, validateStage)
	register, registers := v.Stage(nil, j.ID, registerStage)
	if !validates || !registers || register.Kind != stagekind.Register || v.IsBackfillRun(j) {
		return nil
	}
	settings := decodeSettings[wire.RegisterSettings](register)
	feed, ok := v.Feed(nil, settings.Name)
	if !ok {
		return nil
	}
	data := v.describeDataset(j, validate.Outputs["dataset"], validate.Resolved["extraction"])
	data.Course = settings.Course
	data.Guest = j.Name != feed.Pipeline || !v.IsRegularRun(j)
	if end := endOfRange(validate); end != 0 {
		data.Reading.Until = end
	}
	return &feedingRun{feed: feed, validate: validate, register: register, data: data}
}

// describeDataset describes a dataset that a job has read.
func (v *View) describeDataset(j *wire.Job, dataset, extraction string) wire.FedDataset {
	d := wire.FedDataset{
		Dataset:    dataset,
		Extraction: extraction,
		IDColumns:  v.originOfJob(j).IDColumns(),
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
	} else if v.originOfJob(j).HasUpload {
		d.Upload = d.Revision
	}
	if record, ok := v.Dataset(nil, dataset); ok { // an erasure may have replaced the record during the run
		d.Mask = record.Mask
	}
	return d
}

// originOfJob returns the origin of a pipeline's data. A retraining has no extract stage, but the file of the original job.
func (v *View) originOfJob(j *wire.Job) jobfile.Origin {
	extract, ok := v.Stage(nil, j.ID, extractStage)
	if !ok {
		return jobfile.ReadOrigin(j.Spec)
	}
	s := decodeSettings[wire.ExtractSettings](extract)
	return jobfile.Origin{Pipeline: j.Name, Source: s.Source.Kind, HasUpload: uploadOf(extract) != "", Columns: s.Columns}
}

// idColumnsOf returns the value of a version's IDColumns.
func (t *tx) idColumnsOf(version *wire.ModelVersion) string {
	j := t.job(version.Job)
	if !t.hasFeeds() || j == nil || version.Starter {
		return ""
	}
	return t.view().originOfJob(j).IDColumns()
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

// decodeSettings returns a stage's settings. Invalid settings are left to the stage's task, which reports them.
func decodeSettings[T any](s *wire.Stage) (settings T) {
	_ = json.Unmarshal(s.Settings, &settings)
	return settings
}

// endOfRange returns the time from which a validate stage leaves answers out, in Unix milliseconds, or 0.
func endOfRange(validate *wire.Stage) int64 {
	return decodeSettings[wire.ValidateSettings](validate).To / 1000
}

// compareAge orders datasets from old to new. Times decide only between runs from below feature level 25.
func compareAge(a, b wire.FedDataset) int {
	return cmp.Or(
		cmp.Compare(a.Reading.SubmitIndex, b.Reading.SubmitIndex),
		cmp.Compare(a.JobAt, b.JobAt),
		cmp.Compare(a.Reading.ExtractIndex, b.Reading.ExtractIndex),
	)
}

// isNewer reports whether the run is newer than the run of the current dataset.
func (r *feedingRun) isNewer() bool {
	return len(r.feed.Datasets) == 0 || compareAge(r.data, r.feed.Datasets[0]) > 0
}

// endsEarlier reports whether the run's time range ends before the current dataset's run, as it may for a catch-up run. It
// ignores a run that is dated after now, because the clock was then wrong.
func (r *feedingRun) endsEarlier(now int64) bool {
	end := endOfRange(r.validate)
	if end == 0 || len(r.feed.Datasets) == 0 {
		return false
	}
	current := r.feed.Datasets[0].JobAt
	return end < current && current <= now
}

// predecessor returns the dataset that the run's dataset would supersede, or else the newest of its course, or nil.
func (r *feedingRun) predecessor() *wire.FedDataset {
	k := slices.IndexFunc(r.feed.Datasets, func(old wire.FedDataset) bool { return hasAllReadersOf(&r.data, &old) })
	if k < 0 {
		k = slices.IndexFunc(r.feed.Datasets, func(old wire.FedDataset) bool { return old.Course == r.data.Course })
	}
	if k < 0 {
		return nil
	}
	return &r.feed.Datasets[k]
}

// isServed reports whether the feed already has the run's dataset.
func (r *feedingRun) isServed() bool {
	old := r.predecessor()
	return old != nil && r.data.Dataset != "" && old.Dataset == r.data.Dataset
}
