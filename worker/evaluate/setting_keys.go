package evaluate

import (
	"reflect"
	"slices"
	"strings"

	"cohort/coordinator/wire"
)

// differingKeys returns the job file's keys in which two sets of training settings differ.
func differingKeys(a, b wire.TrainSettings) []string {
	keys := slices.Concat(
		differingFields("model", a.Model, b.Model),
		differingFields("train", a.Train, b.Train),
		differingFields("split", a.Split, b.Split),
	)
	if a.Window != b.Window {
		keys = append(keys, "data.window")
	}
	for k, key := range keys {
		switch key { // wire.Split stores these keys under other names
		case "split.train_window_ms":
			keys[k] = "split.train_window"
		case "split.time":
			keys[k] = "split.test"
			if (a.Split.Time == wire.TimeSplit{}) || (b.Split.Time == wire.TimeSplit{}) {
				keys[k] = "split.by"
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// differingFields returns "SECTION.NAME" for each field in which two structs differ. NAME is the field's name in JSON.
func differingFields[T any](section string, a, b T) (keys []string) {
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	for k := range x.NumField() {
		if !reflect.DeepEqual(x.Field(k).Interface(), y.Field(k).Interface()) {
			name, _, _ := strings.Cut(x.Type().Field(k).Tag.Get("json"), ",")
			keys = append(keys, section+"."+name)
		}
	}
	return keys
}
