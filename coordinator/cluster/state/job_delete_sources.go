package state

import (
	"slices"
	"strings"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

// SourceJobs returns the jobs that hold the data from which schedules and feeds continue. That data may be the only copy, so no
// retention rule deletes these jobs, even if they have failed.
func (v *View) SourceJobs() map[string]bool {
	jobs := map[string]bool{}
	if v.Level() < featurelevel.KeptAnswers {
		return jobs
	}
	for _, id := range v.feedSourceJobs() {
		jobs[id] = true
	}
	latest := v.latestResultsByStage()
	for _, s := range v.Schedules(nil) {
		for _, stage := range []string{"extract/", "validate/"} {
			if result := latest[stage+s.Name]; result != nil {
				jobs[result.Job] = true
			}
		}
		if set := v.answerSet(s.Name); set != nil {
			jobs[set.Job] = true
		}
		for _, id := range v.newestReadingJobs(s.Name) {
			jobs[id] = true
		}
	}
	return jobs
}

// latestResultsByStage returns the latest results by "STAGE/PIPELINE". An edited source may have left several series, of
// which the most recent is returned.
func (v *View) latestResultsByStage() map[string]*wire.LatestResult {
	latest := map[string]*wire.LatestResult{}
	for result := range eachRecord[wire.LatestResult](v, tableLatestResults, "id") {
		stage, rest, _ := strings.Cut(result.Line, "/")
		pipeline, _, _ := strings.Cut(rest, "/")
		key := stage + "/" + pipeline
		if latest[key] == nil || latest[key].ModifyIndex < result.ModifyIndex {
			latest[key] = result
		}
	}
	return latest
}

// newestReadingJobs returns the newest job with a name that has read its data, and the newest such scheduled run.
func (v *View) newestReadingJobs(name string) (ids []string) {
	hasRead := func(s *wire.Stage) bool {
		return (s.Kind == stagekind.Extract || s.Kind == stagekind.Import) && s.Status == wire.Done && len(s.Outputs) > 0
	}
	for _, j := range v.JobsNamed(nil, name, 0) {
		isScheduled := j.Schedule != "" && !v.IsBackfillRun(j)
		isWanted := len(ids) == 0 || isScheduled
		if !isWanted || !slices.ContainsFunc(v.Stages(nil, j.ID), hasRead) {
			continue
		}
		ids = append(ids, j.ID)
		if isScheduled {
			break
		}
	}
	return ids
}
