package routes

import (
	"encoding/json"
	"net/http"

	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/privacy"
	"cohort/coordinator/cluster/state"
	"cohort/coordinator/service/route"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

// seesStudents reports whether the sender of a request may see student ids.
func seesStudents(r *http.Request) bool {
	return kindOf(access.Of(r.Context()))&(route.Operators|route.Worker|route.Coordinator) != 0
}

// hideStudents returns a response as JSON, without the file names and error messages that may identify a student. It
// replaces error messages in the encoded JSON, because a job's failure reason is copied into many views, such as
// schedules, studies and alerts.
func hideStudents(v *state.View, response any) (json.RawMessage, error) {
	switch r := response.(type) {
	case wire.JobView:
		hideInJob(v, r)
	case []wire.JobView:
		hideInJobs(v, r)
	case wire.Overview:
		hideInJobs(v, r.Open)
	}
	text, err := json.Marshal(response)
	return privacy.HideErrorsInJSON(text), err
}

func hideInJobs(v *state.View, jobs []wire.JobView) {
	for _, j := range jobs {
		hideInJob(v, j)
	}
}

// hideInJob redacts a view's result and stages in place. That is safe because the view holds copies of the state's
// records.
func hideInJob(v *state.View, j wire.JobView) {
	var settings wire.ExtractSettings
	for _, kind := range []stagekind.Kind{stagekind.Import, stagekind.Extract} {
		if s, ok := v.Stage(nil, j.ID, string(kind)); ok {
			_ = json.Unmarshal(s.Settings, &settings) // if decoding fails, the settings stay empty, and every row location is hidden
		}
	}
	if dataset, ok := j.Result["dataset"]; ok {
		result := append(append(json.RawMessage(`{"dataset":`), dataset...), '}')
		j.Result["dataset"] = nil
		_ = json.Unmarshal(privacy.HideInResult(result, &settings), &j.Result) // the input is a valid JSON object
	}
	for k := range j.Stages {
		s := &j.Stages[k]
		if !privacy.ReadsRawData(s.Kind) {
			continue
		}
		s.Result = privacy.HideInResult(s.Result, &settings)
		s.Reason = privacy.HideStageError(s.Status, s.Reason)
		for n := range s.TaskList {
			task := &s.TaskList[n]
			task.Reason = privacy.HideStageError(task.Status, task.Reason)
			if task.Error != "" {
				task.Error = privacy.HiddenError
			}
		}
	}
}
