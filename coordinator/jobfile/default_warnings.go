package jobfile

import (
	"fmt"
	"strings"
)

// modelKindWarnings warns if a job trains dkt only because its file names no kind of model. It needs the file as
// the user wrote it, because ParseSpec and Spec.Text omit the kind dkt.
func (s Spec) modelKindWarnings() []string {
	if !s.trainsModel() || s.Model.Kind != "" {
		return nil
	}
	return []string{`model.kind is not set and defaults to dkt, which is usually much less accurate than rekt: ` +
		`set "model: {kind: rekt}", or "model: {kind: dkt}" to keep this model`}
}

// rateScheduleWarnings lists the defaults that the job uses only because it replaces the schedule Falling. If written is
// nil, a key counts as set only if its value differs from its default.
func (s Spec) rateScheduleWarnings(written func(path string) bool) []string {
	if !s.trainsModel() || s.Train.Schedule == Falling || DefaultSpecOf(s.Model.Kind).Train.Schedule != Falling {
		return nil
	}
	f := ignoredFinder{spec: s, defaults: s.defaults(), written: written}
	var changed []string
	for _, path := range []string{"train.lr", "train.batch", "train.epochs", "train.patience"} {
		value := valueAt(s, path)
		if !f.isSet(path, value, valueAt(f.defaults, path)) && !f.isSearched(path) {
			changed = append(changed, fmt.Sprintf("%s is %v", path, value))
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return []string{fmt.Sprintf(`train.schedule: %s changes other defaults of %s: %s. To keep the usual values, set these keys `+
		`as "cohort docs tuning" shows`, s.Train.Schedule, s.Model.Kind, strings.Join(changed, ", "))}
}

func (s Spec) trainsModel() bool { return s.Kind == "train" || s.Kind == "pipeline" }
