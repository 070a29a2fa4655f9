// Package stage implements the pipeline stages that do not need a neural network: import, extract, validate, features,
// shard, items, compare, promote, exec (user commands), tune and cross (which aggregate trials and folds), and the
// trivial noop and idle stages.
package stage

import (
	"encoding/json"
	"fmt"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/table/schema"
	"cohort/worker/task"
)

// Tasks returns the task function for each kind of stage that this package implements.
func Tasks() task.Table {
	return task.Table{
		stagekind.Compare:  runCompare,
		stagekind.Cross:    runCross,
		stagekind.Exec:     runExec,
		stagekind.Extract:  runExtractAndCompareRules,
		stagekind.Features: runFeatures,
		stagekind.Idle:     runIdle,
		stagekind.Import:   runImport,
		stagekind.Noop:     runNoop,
		stagekind.Promote:  runPromote,
		stagekind.Shard:    runShard,
		stagekind.Items:    runItems,
		stagekind.Tune:     runTune,
		stagekind.Validate: runValidate,
	}
}

// orderedRules is the first stage version in which datasets keep the file order of answers with the same time, and
// shards mark the rows that are not predicted. Older releases can read neither format, so earlier stage versions are
// used until a cluster upgrade is finished.
const orderedRules = 2

// timeRules is the first version of the import and extract stages that reads values by schema.TimeRules. From this
// version on, imports drop answers with implausible times.
const timeRules = 4

// exportRules is the first version of the extract stage that reads rows by schema.ExportRules.
const exportRules = 6

// checkedRules is the first version of the extract stage that reads rows by schema.CheckedRules.
const checkedRules = 8

// joinRules is the first version of the extract stage that joins a history file with the attempt log by identity, and
// that gives a renamed skill its newest name.
const joinRules = 9

// identityRules is the first version of the extract stage that reads rows by schema.IdentityRules.
const identityRules = 9

// readingRules returns the rules by which a version of the import or extract stage reads rows.
func readingRules(kind stagekind.Kind, version int) schema.Rules {
	levels := stagekind.Of(kind).Levels
	return schema.Rules(levels[min(max(version, 1), len(levels))-1])
}

// momentRules is the first version of the shard stage that marks answers which were given together.
const momentRules = 4

// clockRules is the first version of the shard stage that keeps the times of answers.
const clockRules = 5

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
