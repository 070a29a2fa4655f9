package state

import (
	"cmp"
	"slices"

	"cohort/coordinator/wire"
)

// WaitingData describes newer answers that a model's serving version does not read.
type WaitingData struct {
	Reason string      // see wire.HistoryStatus.Waiting
	Runs   []*wire.Job // the finished regular runs that have not updated the histories, newest first
}

// WaitingData returns the zero value unless a regular run has left a model's histories behind. It assumes that the coordinators
// have the mask key.
func (v *View) WaitingData(model string) WaitingData {
	feed, ok := v.Feed(nil, model)
	serving := v.servingVersions(model)
	if !ok || len(serving) == 0 {
		return WaitingData{}
	}
	var read wire.FedDataset
	if choices := feed.DatasetsOf(serving[0]); len(choices) > 0 {
		read = choices[0]
	}
	runs := v.regularRunsSince(feed, read)
	if len(runs) == 0 {
		return WaitingData{}
	}
	if reason := v.explainWaitingData(nil, feed, serving[0]); reason != "" {
		return WaitingData{Reason: reason, Runs: runs}
	}
	return WaitingData{}
}

// regularRunsSince returns the finished regular runs that are newer than a dataset and have not reproduced it, newest first. It
// searches the feeding pipeline, and the pipeline of the newest version.
func (v *View) regularRunsSince(feed *wire.Feed, read wire.FedDataset) (runs []*wire.Job) {
	jobs := v.JobsNamed(nil, feed.Pipeline, maxSearchedJobs)
	if newest, ok := v.newestVersionJob(feed.Model); ok && newest.Name != feed.Pipeline {
		jobs = append(jobs, v.JobsNamed(nil, newest.Name, maxSearchedJobs)...)
	}
	for _, j := range jobs {
		if !j.Status.Final() || j.Reading.SubmitIndex <= read.Reading.SubmitIndex || !v.mayFeed(j) {
			continue
		}
		validate, ok := v.Stage(nil, j.ID, validateStage)
		if !ok || v.factsOf(j).Model != feed.Model {
			continue
		}
		if read.Dataset == "" || validate.Outputs["dataset"] != read.Dataset {
			runs = append(runs, j)
		}
	}
	slices.SortStableFunc(runs, func(a, b *wire.Job) int { return cmp.Compare(b.CreateIndex, a.CreateIndex) })
	return runs
}

// newestVersionJob finds the job that has registered a model's newest version. It skips an erasure's retraining, which reads no
// new answers.
func (v *View) newestVersionJob(model string) (*wire.Job, bool) {
	for _, version := range slices.Backward(v.Versions(nil, model)) {
		if version.External != nil {
			continue
		}
		j, ok := v.Job(nil, version.Job)
		if !ok || j.Name != wire.RetrainingName(model) {
			return j, ok
		}
	}
	return nil, false
}
