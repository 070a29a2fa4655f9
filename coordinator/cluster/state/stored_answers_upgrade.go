package state

import (
	"cmp"

	"cohort/coordinator/cluster/feedrule"
)

// startAnswerSets gives each pipeline its set when the cluster reaches featurelevel.StoredRecords.
func (t *tx) startAnswerSets() {
	isStarted := map[string]bool{"": true}
	for _, latest := range t.view().LatestResults() {
		if pipeline := pipelineOfAnswers(latest.Line); !isStarted[pipeline] {
			isStarted[pipeline] = true
			t.startAnswerSet(pipeline)
		}
	}
	for _, j := range t.view().OpenJobs() {
		if s := t.stage(j.ID, extractStage); s != nil && s.Waits == 0 && !s.Status.Final() {
			t.setStage(*s, t.chooseAnswers)
		}
	}
}

// startAnswerSet turns the series of a pipeline's newest regular run into its set. The other series may hold discarded answers, so
// they are neither merged nor deleted.
func (t *tx) startAnswerSet(pipeline string) {
	v := t.view()
	j, series := v.findSeries(pipeline, v.IsRegularRun)
	if series == nil {
		return
	}
	set := *series
	set.Line = answerSetLine(pipeline)
	set.SubmitIndex = cmp.Or(j.Reading.SubmitIndex, j.CreateIndex)
	set.OmittedJob = feedrule.FindOmittedJob(series, v.listSeries(pipeline))
	t.remove(tableLatestResults, series)
	t.put(tableLatestResults, &set)
}
