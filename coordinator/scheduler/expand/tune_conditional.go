package expand

import (
	"encoding/json"
	"maps"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// clearUnusedKeys returns a trial's overrides, with neutral values for the keys that its optimizer or schedule does not use. The
// winner's overrides reach the version's manifest, and from there the job file of a retraining, in which such keys are errors.
func clearUnusedKeys(base wire.TrainSettings, params map[string]json.RawMessage) map[string]json.RawMessage {
	merged, err := base.Overlay(params)
	if err != nil {
		return params // the trial reports the error
	}
	cleared := maps.Clone(params)
	maps.Copy(cleared, findUnusedKeys(merged.Train))
	return cleared
}

// findUnusedKeys returns the neutral value of each key that is set although the optimizer or the schedule does not use it.
func findUnusedKeys(t jobfile.TrainSpec) map[string]json.RawMessage {
	unused := map[string]json.RawMessage{}
	if t.Optimizer == "adam" && t.WeightDecay > 0 {
		unused["train.weight_decay"] = json.RawMessage("0")
	}
	if t.Schedule == "cosine" {
		return unused
	}
	if t.MinLR > 0 {
		unused["train.min_lr"] = json.RawMessage("0")
	}
	if t.Cycle > 0 {
		unused["train.cycle"] = json.RawMessage("0")
	}
	if t.CycleMult > 1 {
		unused["train.cycle_mult"] = json.RawMessage("1")
	}
	return unused
}
