package runs

import (
	"testing"

	"cohort/coordinator/wire"
)

func TestMarkNeutral_MarksSettingsThatCannotChangeTheModel(t *testing.T) {
	const pipeline = "kind: pipeline\nregister: {model: m}\n"
	const attempts = pipeline + "source: {kind: attempts}\n"
	for _, c := range []struct {
		name, file, key string
		want            bool
	}{
		{"the learning rate", pipeline, "train.lr", false},
		{"the data", pipeline, "data.events", false},
		{"a gate", pipeline, "gates.auc", true},
		{"the number of workers", pipeline, "train.workers", true},
		{"the course of a file's model", pipeline, "course", true},
		{"a course that selects the attempts", attempts, "course", false},
		{"the features of a built-in model", pipeline, "features.recent", true},
		{"the features of a script", scriptFile, "features.recent", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			different := []wire.ComparedSetting{{Key: c.key}}
			markNeutral(different, []Settings{settingsOfSubmitted(t, pipeline), settingsOfSubmitted(t, c.file), {}})
			if got := different[0].Neutral; got != c.want {
				t.Errorf("%s: neutral = %t, want %t", c.key, got, c.want)
			}
		})
	}
}
