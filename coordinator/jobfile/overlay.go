package jobfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Tunable returns the paths of the settings that a study may choose.
func Tunable() []string {
	return []string{
		"model.cell", "model.dropout", "model.embed", "model.engine", "model.hidden", "model.layers",
		"train.accumulate", "train.batch", "train.clip", "train.cycle", "train.cycle_mult", "train.lazy", "train.lr",
		"train.min_lr", "train.optimizer", "train.schedule", "train.weight_decay",
	}
}

// BatchScalingPath names a setting that cannot be searched, but that the first trial of a study may set.
const BatchScalingPath = "train.batch_scaling"

// TunableValues returns the values of the settings in Tunable, by path. They are encoded like the values that a search
// space lists.
func TunableValues(m ModelSpec, t TrainSpec) map[string]json.RawMessage {
	s := Spec{Model: m, Train: t}
	s.Model.Engine = cmp.Or(m.Engine, engineKernels)
	values := map[string]json.RawMessage{}
	for _, path := range Tunable() {
		values[path], _ = json.Marshal(valueAt(s, path).Interface()) // scalars can always be encoded
	}
	return values
}

// Overlay returns the model and training settings with the chosen hyperparameters applied. chosen maps paths such as
// "train.lr" to JSON values.
func Overlay(m ModelSpec, t TrainSpec, chosen map[string]json.RawMessage) (ModelSpec, TrainSpec, error) {
	known := append(Tunable(), BatchScalingPath)
	for _, path := range slices.Sorted(maps.Keys(chosen)) {
		if !slices.Contains(known, path) {
			return m, t, fmt.Errorf("%q is not a tunable hyperparameter", path)
		}
		section, key, _ := strings.Cut(path, ".")
		into := any(&t)
		if section == "model" {
			into = &m
		}
		text, err := json.Marshal(map[string]json.RawMessage{key: chosen[path]})
		if err == nil {
			err = json.Unmarshal(text, into)
		}
		if err != nil || string(chosen[path]) == "null" {
			return m, t, fmt.Errorf("%s cannot be set to %s", path, chosen[path])
		}
	}
	if t.Schedule != Falling {
		t.Length = "" // train.length applies only to the falling schedule
	}
	return m, t, nil
}
