package runs

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"strings"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
)

// The effective values that a job file cannot express.
const (
	Auto = "auto" // the run chooses the value, and has not reported its choice
	None = "none" // an empty text or list
)

// impliedDefaults returns the meaning of the keys that a stored job file leaves empty, unless empty means false, 0 or none.
func impliedDefaults() map[string]any {
	return map[string]any{
		"data.columns.elapsed_unit": "ms",
		"data.columns.missing":      Auto,
		"data.columns.time_format":  Auto,
		"data.columns.time_unit":    Auto,
		"data.columns.time_zone":    "UTC",
		"data.encoding":             "utf-8",
		"data.layout":               "one answer per row",
		"features.gap":              "30m",
		"features.recent":           json.Number("10"),
		"mask.key":                  "public key",
		"model.engine":              "kernels",
		"model.forgetting":          jobfile.ForgettingUnbounded,
		"model.kind":                jobfile.DKT,
		"schedule.catchup":          "last",
		"schedule.max_wait":         "7d",
		"schedule.overlap":          "skip",
		"schedule.zone":             "UTC",
		"source.postgres.batch":     json.Number("20000"),
		"source.postgres.key":       "id",
		"split.by":                  "student",
		"train.batch_scaling":       jobfile.BatchScalingFixed,
		"train.first_answers":       jobfile.FirstAnswersExcluded,
		"train.gpu":                 Auto,
		"train.length":              jobfile.LengthFixed,
	}
}

// effectiveSettings returns Settings.Effective, given Settings.Stored.
func effectiveSettings(spec jobfile.Spec, stored map[string]any, result map[string]json.RawMessage) map[string]any {
	all := maps.Clone(stored)
	fillEmptySettings(all, impliedDefaults(), "", reflect.ValueOf(spec))
	for key, field := range wire.ChosenByTraining() {
		var chosen json.Number
		switch {
		case stored[key] != nil:
		case json.Unmarshal(result[field], &chosen) == nil:
			all[key] = chosen
		default:
			all[key] = Auto
		}
	}
	if spec.Train.ChoosesLength() {
		all["train.epochs"] = Auto
	}
	if period := cmp.Or(spec.Split.TestDuration, spec.Split.TestFrom); period != "" {
		all["split.test"] = period
	}
	if spec.Split.File != "" {
		all["split.student"] = cmp.Or(spec.Split.Student, spec.Data.Columns.Student)
	}
	delete(all, "split.test_duration")
	delete(all, "split.test_from")
	for _, key := range keysOfOtherModels(spec.Model) {
		delete(all, key)
	}
	return all
}

// fillEmptySettings gives a value to each empty field of a section. prefix begins the section's keys.
func fillEmptySettings(all, defaults map[string]any, prefix string, section reflect.Value) {
	for k := range section.NumField() {
		name, _, _ := strings.Cut(section.Type().Field(k).Tag.Get("json"), ",")
		key := prefix + name
		value := section.Field(k)
		switch {
		case name == "" || name == "-":
		case value.Kind() == reflect.Struct:
			fillEmptySettings(all, defaults, key+".", value)
		case value.IsZero() && defaults[key] != nil:
			all[key] = defaults[key]
		case value.Kind() == reflect.String || value.Kind() == reflect.Slice:
			if value.Len() == 0 {
				all[key] = None
			}
		case all[key] != nil:
		case value.Kind() == reflect.Bool:
			all[key] = false
		case value.CanInt() || value.CanUint() || value.CanFloat():
			all[key] = json.Number("0")
		}
	}
}

// keysOfOtherModels returns the keys that do not apply to a model's kind.
func keysOfOtherModels(m jobfile.ModelSpec) (keys []string) {
	kind := m.Describe()
	if m.Cell == "" { // the network is not configurable
		keys = append(keys, "model.cell", "model.embed", "model.engine", "model.inputs", "model.layers")
	}
	if !kind.Lazy {
		keys = append(keys, "train.lazy")
	}
	if !kind.Rules {
		keys = append(keys, "model.forgetting", "train.batch_scaling", "train.first_answers", "train.length")
	}
	return keys
}
