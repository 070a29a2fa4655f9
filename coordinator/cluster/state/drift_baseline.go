package state

import (
	"encoding/json"
	"maps"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dataplane/settings"
)

// acceptDrift retries a job whose data has failed a gate, and removes the inputs that its validation takes from the
// previous run. If the other gates pass, the validation becomes the latest result of its series, and so the baseline.
func (t *tx) acceptDrift(c wire.AcceptDrift) (string, *wire.Error) {
	if t.job(c.Job) == nil {
		return "", refuseWith(wire.CodeNotFound, "no job %s", c.Job)
	}
	failed := t.stage(c.Job, "validate")
	if failed == nil || failed.Kind != stagekind.Validate || failed.Status != wire.Failed || failed.Cause != wire.CauseGate {
		return "", refuseWith(wire.CodeConflict, "job %s has no drift to accept, because its data has not failed a gate", c.Job)
	}
	if latest := t.latestResult(failed.Line); latest != nil && latest.ModifyIndex > failed.ModifyIndex {
		return "", refuseWith(wire.CodeConflict,
			"the data of job %s is outdated, because job %s has passed validation since: run the pipeline again", c.Job, latest.Job)
	}
	s := *failed
	s.Inputs = maps.Clone(s.Inputs)
	maps.DeleteFunc(s.Inputs, func(_, value string) bool { return isMarked(value) })
	if t.level() >= featurelevel.RestoredAnswers {
		s.Fresh = true // a cached result, such as that of the pipeline's first run, would not become the baseline
	}
	t.put(tableStages, &s)
	return t.retryJob(wire.RetryJob{Job: c.Job, CheckIndex: c.CheckIndex})
}

// keepsBaseline reports whether a completed stage is the validation of a one-off run without the drift check, in a pipeline whose
// baseline has passed that check. Looking at drifted data must not accept it.
func (t *tx) keepsBaseline(s *wire.Stage) bool {
	if s.Kind != stagekind.Validate || t.level() < featurelevel.KeptBaselines || t.job(s.Job).Role != wire.Experiment || checksDrift(s) {
		return false
	}
	baseline := t.latestResult(s.Line)
	if baseline == nil {
		return false
	}
	accepted := t.stage(baseline.Job, baseline.Stage)
	return accepted == nil || checksDrift(accepted)
}

// adoptBaseline is called for each stage with a cached result. A read-only run leaves the baseline alone, so a run that reuses its
// validation must move the baseline instead.
func (t *tx) adoptBaseline(s *wire.Stage, cached *wire.CachedResult) {
	if s.Kind != stagekind.Validate {
		return
	}
	if origin := t.job(cached.Job); origin != nil && origin.ReadOnly {
		t.putLatestResult(s)
	}
}

// HasDriftBaseline reports whether a run of a pipeline has passed validation.
func (v *View) HasDriftBaseline(pipeline string) bool {
	return v.latestResult(validateStage+"/"+pipeline) != nil
}

func checksDrift(validate *wire.Stage) bool {
	var set wire.ValidateSettings
	return json.Unmarshal(validate.Settings, &set) == nil && set.Spec.Drift
}

// baselineExclusions returns the value of wire.Assignment.BaselineExclusions. It searches by dataset, because a repeated validation
// compares with the dataset before the latest result.
func (v *View) baselineExclusions(s *wire.Stage) map[string]int64 {
	accepted := s.Resolved[acceptedInput]
	if s.Kind != stagekind.Validate || accepted == "" || s.CodeLevel() < featurelevel.RestoredAnswers {
		return nil
	}
	for _, earlier := range v.DatasetStages(nil, accepted) {
		var set wire.ValidateSettings
		hasWritten := earlier.Kind == stagekind.Validate && earlier.Outputs["dataset"] == accepted
		if hasWritten && json.Unmarshal(earlier.Settings, &set) == nil {
			return set.Exclude
		}
	}
	return nil
}

// repeatsExport returns the value of wire.Assignment.RepeatsExport. Another source, such as a sample, may have any size.
func (v *View) repeatsExport(s *wire.Stage) bool {
	if s.Kind != stagekind.Validate {
		return false
	}
	baseline := v.latestResult(s.Line)
	if baseline == nil {
		return false
	}
	export := v.fullExportOf(s.Job)
	return export != (fullExport{}) && export == v.fullExportOf(baseline.Job)
}

// fullExport identifies the rows of a source that is read in full. It omits a database's URL, which changes with its credentials.
type fullExport struct {
	lake         settings.Lake
	table, query string
}

// fullExportOf returns the zero value unless a job exists and has mode: full.
func (v *View) fullExportOf(job string) fullExport {
	var set wire.ExtractSettings
	extract, ok := v.Stage(nil, job, extractStage)
	if !ok || json.Unmarshal(extract.Settings, &set) != nil || !set.Source.IsReadInFull() {
		return fullExport{}
	}
	return fullExport{lake: set.Source.Lake, table: set.Source.Postgres.Table, query: set.Source.Postgres.Query}
}

// acceptedInput is the input through which a validation reads the last accepted dataset.
const acceptedInput = "accepted"

// releaseBaseline removes a completed validation's reference to the previous dataset. Otherwise that dataset could be
// deleted only together with the job of its successor.
func (t *tx) releaseBaseline(s wire.Stage) {
	if s.Kind != stagekind.Validate || !isMarked(s.Inputs[acceptedInput]) {
		return
	}
	s.Resolved = maps.Clone(s.Resolved)
	delete(s.Resolved, acceptedInput)
	t.put(tableStages, &s)
}
