package state

import (
	"encoding/json"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// searchedValues returns a trial's value of each searched key, given the stage of its first rung. proposed has the study's
// overrides, which omit the values that training derives from the data, and may include keys that are not searched.
func (v *View) searchedValues(
	w *Watch, rung *wire.Stage, search jobfile.TuneSpec, proposed map[string]json.RawMessage,
) map[string]json.RawMessage {
	values := make(map[string]json.RawMessage, len(search.Space))
	for key := range search.Space {
		values[key] = proposed[key]
		if values[key] == nil {
			values[key] = v.derivedValue(w, rung, key)
		}
	}
	return values
}

// derivedValue returns the value that a training stage has derived for a key, or "auto" if the stage has not reported it.
func (v *View) derivedValue(w *Watch, s *wire.Stage, key string) json.RawMessage {
	var result map[string]json.RawMessage
	field := wire.ChosenByTraining()[key]
	if json.Unmarshal(s.Result, &result) == nil && result[field] != nil {
		return result[field]
	}
	// An unfinished stage has no result, and a result from below feature level 25 lacks the field.
	if epochs := v.Epochs(w, s); key == "train.lr" && len(epochs) > 0 {
		return must(json.Marshal(epochs[0].Rate))
	}
	return json.RawMessage(`"auto"`)
}
