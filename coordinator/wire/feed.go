package wire

import (
	"slices"
	"strings"
)

// Feed records from which datasets a model's versions read students' histories. It requires feature level 25.
type Feed struct {
	Model    string `json:"model"`
	Pipeline string `json:"pipeline"` // the pipeline whose regular runs replace the current dataset
	// Datasets has the newest dataset of each course, set of ID columns and mask key. The first is the current dataset.
	Datasets []FedDataset `json:"datasets,omitempty"`
	Meta
}

// DatasetsOf returns the datasets that have a version's course and ID columns, newest first.
func (f *Feed) DatasetsOf(v *ModelVersion) []FedDataset {
	return slices.DeleteFunc(slices.Clone(f.Datasets), func(d FedDataset) bool { return !d.Fits(v) })
}

// FedDataset is a validated dataset in a Feed.
type FedDataset struct {
	// Dataset, Extraction and Mask are empty if the dataset has only attempts, which the attempt log already serves.
	Dataset    string `json:"dataset,omitempty"`
	Extraction string `json:"extraction,omitempty"`
	Mask       string `json:"mask,omitempty"` // fingerprint of the mask key; also empty if it is unknown

	Course    string `json:"course,omitempty"`
	IDColumns string `json:"id_columns,omitempty"` // see jobfile.Origin

	// Revision identifies the answers. Unlike Dataset, it survives an erasure.
	Revision string `json:"revision"`
	// Upload is a fingerprint of the uploaded events and their lookup file. It is empty if the run has read only a source.
	Upload string `json:"upload,omitempty"`
	// Job is the run that validated the dataset. It may have been deleted.
	Job     string  `json:"job"`
	JobAt   int64   `json:"job_at_ms"`
	Reading Reading `json:"reading"`
	// Guest is true unless Job was a regular run of the feeding pipeline.
	Guest bool `json:"guest,omitempty"`
	// ErasedIndex is the Raft index at which an erasure last replaced Dataset.
	ErasedIndex uint64 `json:"erased_index,omitempty"`
}

// HasOnlyAttempts reports whether all answers of the dataset are in the attempt log.
func (d *FedDataset) HasOnlyAttempts() bool { return d.IDColumns == "" }

// Fits reports whether the dataset has the course and the IDs that a version expects.
func (d *FedDataset) Fits(v *ModelVersion) bool {
	if d.IsRetaggedBy(v) {
		return false
	}
	return d.Course == v.Course && (v.IDColumns == "" || v.IDColumns == d.IDColumns || (v.FollowsSchedule && !d.Guest))
}

// IsRetaggedBy reports whether the dataset is that of a schedule whose answers have other skills in a version's own dataset.
func (d *FedDataset) IsRetaggedBy(v *ModelVersion) bool {
	return v.Retags != "" && v.Retags == d.IDColumns && !d.Guest
}

// Reading says when a pipeline's run has read its data. A retry keeps SubmitIndex, even if it becomes a new job.
type Reading struct {
	SubmitIndex  uint64 `json:"submit_index,omitempty"`  // Raft index of the submission; 0 below feature level 25
	ExtractIndex uint64 `json:"extract_index,omitempty"` // Raft index at which the extraction ended
	Until        int64  `json:"until_ms,omitempty"`      // the run has no answers that arrived later
}

// LossCheck asks a validate stage to count the answers of a model's current dataset that its own dataset lacks.
type LossCheck struct {
	Dataset string `json:"dataset"`
	LossBasis
}

// LossBasis says what a count of lost answers refers to.
type LossBasis struct {
	Revision string `json:"revision"` // see FedDataset
	// Strict also counts the answers that the validation leaves out on purpose: see ValidateSettings.
	Strict bool `json:"strict,omitempty"`
}

// CountedLoss is the result of a LossCheck.
type CountedLoss struct {
	LossBasis
	LostHistory
	// Missing is the beginning of the hash of the current dataset, if that dataset could not be found.
	Missing string `json:"missing,omitempty"`
}

// Settles reports whether the count is a valid result of a check. A lost dataset has no answers to lose, but a dataset that
// was missing because an erasure had just replaced it proves nothing.
func (c CountedLoss) Settles(check *LossCheck) bool {
	return c.LossBasis == check.LossBasis && strings.HasPrefix(check.Dataset, c.Missing)
}

// HistoryStatus says how current the students' histories are that a version reads.
type HistoryStatus struct {
	// Pipeline is the pipeline whose regular runs update the histories.
	Pipeline string `json:"pipeline"`
	// Dataset has the answers that are joined with the recorded attempts. It is absent if the version reads only attempts.
	Dataset string `json:"dataset,omitempty"`
	Job     string `json:"job,omitempty"`           // the run that validated the dataset
	Until   int64  `json:"read_until_ms,omitempty"` // the time up to which that run has read answers
	Waiting string `json:"waiting,omitempty"`       // why newer answers are not served; absent if none are waiting
}
