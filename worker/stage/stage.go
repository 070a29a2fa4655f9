// Package stage implements the pipeline stages that need neither a neural network nor a source: validate, features,
// shard, items, compare, promote, exec (user commands), tune and cross (which aggregate trials and folds), and the
// trivial noop and idle stages.
package stage

import (
	"encoding/json"
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/worker/task"
)

// Tasks returns the task function for each kind of stage that this package implements.
func Tasks() task.Table {
	return task.Table{
		stagekind.Compare:  runCompare,
		stagekind.Cross:    runCross,
		stagekind.Exec:     runExec,
		stagekind.Features: runFeatures,
		stagekind.Idle:     runIdle,
		stagekind.Noop:     runNoop,
		stagekind.Promote:  runPromote,
		stagekind.Shard:    runShard,
		stagekind.Items:    runItems,
		stagekind.Tune:     runTune,
		stagekind.Validate: runValidate,
	}
}

// settingsOf decodes a stage's settings.
func settingsOf[T any](s wire.Stage) (t T, err error) {
	if len(s.Settings) == 0 {
		return t, nil
	}
	if err := json.Unmarshal(s.Settings, &t); err != nil {
		return t, inputf("invalid settings of stage %s: %v", s.Name, err)
	}
	return t, nil
}

// inputf returns an input error that refers to the job file.
func inputf(format string, args ...any) error {
	return &dataplane.InputError{File: "job file", Text: fmt.Sprintf(format, args...)}
}

// encodeResult encodes a stage's result as the JSON object {name: v}.
func encodeResult(name string, v any) (json.RawMessage, error) {
	b, err := json.Marshal(map[string]any{name: v})
	if err != nil {
		return nil, fmt.Errorf("encode result: %w", err)
	}
	return b, nil
}
