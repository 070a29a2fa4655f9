package jobview

import (
	"encoding/json"
	"strings"

	"cohort/coordinator/cluster/state"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// describeSearchedValues replaces the overrides in a study's result with each trial's values of the searched keys. The stored
// result keeps the overrides, because the final training applies them.
func describeSearchedValues(v *state.View, j *wire.JobView) {
	result := j.Result.Only("tune").Decode().Tune
	if result == nil {
		return
	}
	study, ok := v.StudyOf(nil, j.ID)
	var settings wire.TuneSettings
	if !ok || json.Unmarshal(study.Settings, &settings) != nil {
		return
	}
	firstRung := findFirstRung(v, study) // only the first trial can have values that training derives
	result.Best = searchedValues(v, nil, firstRung, settings.Tune, result.Best)
	for k, trial := range result.Trials {
		result.Trials[k].Params = searchedValues(v, nil, firstRung, settings.Tune, trial.Params)
	}
	j.Result["tune"] = encodeJSON(result)
}

// findFirstRung returns the stage of the first trial's first rung. A run that has skipped its training has no trials of its own. The
// stage is empty if the job with the trial has been deleted.
func findFirstRung(v *state.View, study *wire.Stage) *wire.Stage {
	origin, _, _ := strings.Cut(state.OriginOf(study), "/")
	for _, job := range []string{study.Job, origin} {
		if rung, ok := v.Stage(nil, job, jobfile.TrialStage(study.Name, 0, 0)); ok {
			return rung
		}
	}
	return &wire.Stage{}
}

// searchedValues returns a trial's value of each searched key, given the stage of its first rung. proposed has the study's
// overrides, which omit the values that training derives from the data, and may include keys that are not searched.
func searchedValues(
	v *state.View, w *state.Watch, rung *wire.Stage, search jobfile.TuneSpec, proposed map[string]json.RawMessage,
) map[string]json.RawMessage {
	values := make(map[string]json.RawMessage, len(search.Space))
	for key := range search.Space {
		values[key] = proposed[key]
		if values[key] == nil {
			values[key] = derivedValue(v, w, rung, key)
		}
	}
	return values
}

// derivedValue returns the value that a training stage has derived for a key, or "auto" if the stage has not reported it.
func derivedValue(v *state.View, w *state.Watch, s *wire.Stage, key string) json.RawMessage {
	var result map[string]json.RawMessage
	field := wire.ChosenByTraining()[key]
	if json.Unmarshal(s.Result, &result) == nil && result[field] != nil {
		return result[field]
	}
	// An unfinished stage has no result, and a result from below feature level 25 lacks the field.
	if epochs := v.Epochs(w, s); key == "train.lr" && len(epochs) > 0 {
		return encodeJSON(epochs[0].Rate)
	}
	return json.RawMessage(`"auto"`)
}
