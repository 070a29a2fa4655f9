package state

import (
	"cmp"
	"fmt"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// LacksMaskKey reports whether a coordinator lacks the mask key of a model's current dataset. known has the fingerprints
// of the coordinator's keys.
func (v *View) LacksMaskKey(model string, known []string) bool {
	f, ok := v.Feed(nil, model)
	return ok && len(f.Datasets) > 0 && !isReadableWith(f.Datasets[0], known)
}

// LacksHistoriesOf reports whether a finished job feeds a deployed model, but a coordinator lacks the mask key of that model's
// current dataset. known is as for LacksMaskKey.
func (v *View) LacksHistoriesOf(j *wire.Job, known []string) bool {
	register, ok := v.Stage(nil, j.ID, registerStage)
	if !ok || j.Status != wire.Done || register.Kind != stagekind.Register {
		return false
	}
	model := v.factsOf(j).Model
	f, isFed := v.Feed(nil, model)
	_, isDeployed := v.Deployment(nil, model)
	return isFed && isDeployed && f.Pipeline == j.Name && v.LacksMaskKey(model, known)
}

// isReadableWith reports whether the mask keys with the known fingerprints suffice to read a dataset. A dataset whose key is
// not recorded counts as readable.
func isReadableWith(d wire.FedDataset, known []string) bool {
	return d.HasOnlyAttempts() || d.Mask == "" || slices.Contains(known, d.Mask)
}

// HistoryStatus describes the histories that a version reads on a coordinator, or returns nil if the model has no feed. known
// has the fingerprints of the coordinator's mask keys.
func (v *View) HistoryStatus(w *Watch, version *wire.ModelVersion, known []string) *wire.HistoryStatus {
	f, ok := v.Feed(w, version.Model)
	if !ok || !version.HasWeights() {
		return nil
	}
	isReadable := func(d wire.FedDataset) bool { return isReadableWith(d, known) }
	choices := f.DatasetsOf(version)
	if own, ok := v.ownDatasetOf(version); ok {
		choices = append(choices, own)
	}

	status := &wire.HistoryStatus{Pipeline: f.Pipeline}
	if k := slices.IndexFunc(choices, isReadable); k >= 0 && !choices[k].HasOnlyAttempts() {
		status.Dataset = choices[k].Dataset
		status.Job = choices[k].Job
		status.Until = choices[k].Reading.Until
	}
	status.Waiting = v.explainWaitingData(w, f, version)
	if len(f.Datasets) > 0 && !isReadable(f.Datasets[0]) {
		status.Waiting = fmt.Sprintf("the coordinators lack the mask key of job %s: set mask.key in their configuration", f.Datasets[0].Job)
	}
	return status
}

// explainWaitingData returns why a version does not read the newest answers although it has the mask key, or "".
func (v *View) explainWaitingData(w *Watch, f *wire.Feed, version *wire.ModelVersion) string {
	if len(f.Datasets) > 0 && f.Datasets[0].IsRetaggedBy(version) {
		const format = "job %s gives the answers other skills than this version: re-tag them in the schedule's file"
		return fmt.Sprintf(format, f.Datasets[0].Job)
	}
	if len(f.Datasets) > 0 && !f.Datasets[0].Fits(version) {
		const format = "job %s has another course or other ID columns than this version: deploy a version with those settings"
		return fmt.Sprintf(format, f.Datasets[0].Job)
	}
	return cmp.Or(v.explainFeedingPipeline(w, f), v.explainOtherPipeline(f))
}

// explainFeedingPipeline returns why the newest regular run of the feeding pipeline has not moved the feed, or "". It quotes
// no error, because viewers must not see the cell values that an error may have.
func (v *View) explainFeedingPipeline(w *Watch, f *wire.Feed) string {
	for _, j := range v.JobsNamed(w, f.Pipeline, maxSearchedJobs) {
		r := v.feedingRunOf(j)
		if r == nil || r.Feed.Model != f.Model || r.Data.Guest || !r.validation.Final() {
			continue
		}
		switch {
		case !r.IsNewer():
		case r.validation == wire.Done:
			return r.explainValidated()
		case r.Data.HasOnlyAttempts():
		case r.validation == wire.Failed:
			return fmt.Sprintf("the data of job %s failed validation", j.ID)
		case j.Status == wire.Done:
			return fmt.Sprintf("job %s found too few answers to validate them", j.ID)
		default:
			return fmt.Sprintf("job %s ended before its data was validated", j.ID)
		}
		break
	}
	return ""
}

// explainValidated returns why the validated dataset of a regular run is not the current dataset.
func (r *feedingRun) explainValidated() string {
	if r.Loss.Answers > 0 {
		return fmt.Sprintf("the data of job %s lacks answers that are served (answers: %d, students: %d): run the job with the right file, or deploy that job's version",
			r.Data.Job, r.Loss.Answers, r.Loss.Students)
	}
	if r.IsServed() || r.Data.HasOnlyAttempts() {
		return ""
	}
	return fmt.Sprintf("the data of job %s has not replaced the current dataset: run pipeline %s again", r.Data.Job, r.Feed.Pipeline)
}

// explainOtherPipeline returns why the dataset of the newest version is not served, if the feeding pipeline did not make it
// in a regular run. Otherwise it returns "".
func (v *View) explainOtherPipeline(f *wire.Feed) string {
	j, ok := v.newestVersionJob(f.Model)
	if !ok {
		return ""
	}
	r := v.feedingRunOf(j)
	if r == nil || !r.Data.Guest || !r.IsNewer() || r.IsServed() || r.Data.HasOnlyAttempts() {
		return ""
	}
	return fmt.Sprintf("job %s is not a regular run of pipeline %s, and %s", j.ID, f.Pipeline, r.explainGuest())
}

func (r *feedingRun) explainGuest() string {
	isRenamed := r.Continuing && r.Regular && r.Scheduled
	switch {
	case r.Loss.Answers > 0 && !r.KeepsAnswers():
		return fmt.Sprintf("lacks answers that are served (answers: %d, students: %d)", r.Loss.Answers, r.Loss.Students)
	case r.MayTakeOver():
		return "its pipeline has not taken over yet: run that pipeline again"
	case isRenamed && r.FeederScheduled:
		return fmt.Sprintf(`both have a schedule: after a rename, run "cohort schedule delete %s"`, r.Feed.Pipeline)
	case r.KeepsAnswers():
		return "its version has not taken all traffic"
	}
	return "its answers could not be compared with the current dataset, which may have another mask key"
}
