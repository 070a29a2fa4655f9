// Package stage implements the pipeline stages that do not need a neural network: import, extract,
// validate, features, shard, promote, user commands, the aggregation of trials and folds, and the
// trivial noop and idle stages.
package stage

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dataplane/source"
	"cohort/dataplane/stream"
)

// Env is what a task may use.
type Env struct {
	Blobs    lake.Blobs
	Stream   func(context.Context) *stream.Conn // returns nil while there is no stream; nil: shards stay in the lake
	Progress func(wire.Progress)                // reports progress; never blocks
	// Commit has the coordinator store the plan of what the task will read, under the task's token.
	// It returns the plan that counts, which may be that of an earlier attempt. reused means that the
	// coordinator knows the plan's result already, and has ended the stage.
	Commit   func(ctx context.Context, plan string) (holds string, reused bool, err error)
	Registry Registry      // of models
	Attempts source.Sealer // the cluster's attempt log; nil: jobs can't read it here
	// Forgotten returns the students who are to be left out; nil: there are none.
	Forgotten func(ctx context.Context) (dataplane.Forgotten, error)
	Logger    *slog.Logger
	Dir       string   // absolute path below which commands get their folders
	TempDir   string   // where events wait that do not fit in memory; empty: the system's folder
	Kernels   string   // the CPU kernels with which models run
	Exec      []string // programs that may run, see CheckExec
}

// function carries out a task of one kind of stage.
type function func(ctx context.Context, env Env, a wire.Assignment) (wire.TaskResult, error)

var functions = map[stagekind.Kind]function{} //nolint:gochecknoglobals // filled while the package is initialised, then only read

// register registers f for the tasks of a kind of stage, and returns the kind. The file of each
// kind calls it once, to initialise a package variable.
func register(k stagekind.Kind, f function) stagekind.Kind { //nolint:unparam // a package variable needs a value
	functions[k] = f
	return k
}

// Runs reports whether Run carries out tasks of a kind of stage.
func Runs(k stagekind.Kind) bool { return functions[k] != nil }

// Run carries out a task and returns its outputs and result. A fault in a client's file or in the
// job file is a *source.InputError, against which no retry helps.
func Run(ctx context.Context, env Env, a wire.Assignment) (wire.TaskResult, error) {
	f := functions[a.Stage.Kind]
	if f == nil {
		return wire.TaskResult{}, inputf("this worker cannot run a stage of kind %q", a.Stage.Kind)
	}
	return f(ctx, env, a)
}

// orderedRules is the first version of stages by which datasets keep the order of answers with the
// same time, and shards mark rows that are not predicted. Releases that run earlier versions can
// read neither, and may come back until the upgrade is finished.
const orderedRules = 2

// formRules is the first version of the import and extract stages that reads data in any form that
// people write: other separators, encodings, dates and words than those of a plain CSV file.
const formRules = 3

// timeRules is the first version of the import and extract stages that reads values as table.Mapper does without
// BelowLevel10, and whose imports leave out answers with times that can't be right.
const timeRules = 4

// exportRules is the first version of the extract stage that reads rows as table.Mapper does without BelowLevel18.
const exportRules = 6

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

// inputf returns an error in the job file.
func inputf(format string, args ...any) error {
	return &dataplane.InputError{File: "job file", Text: fmt.Sprintf(format, args...)}
}

// encodeResult encodes a stage's result as the field name of a JSON object.
func encodeResult(name string, v any) (json.RawMessage, error) {
	b, err := json.Marshal(map[string]any{name: v})
	if err != nil {
		return nil, fmt.Errorf("encode result: %w", err)
	}
	return b, nil
}
