package stage

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"cohort/coordinator/cluster/tuning"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/tune"
	"cohort/worker/task"
)

// runTune collects the results of a study's trials, and stores the best trial's settings.
func runTune(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	set, err := task.Settings[wire.TuneSettings](a.Stage)
	if err != nil {
		return r, err
	}
	study := tuning.Study(set)
	if err := study.Check(); err != nil {
		return r, task.Inputf("tune: %v", err)
	}
	env.Progress(wire.Progress{Message: "gathering trials"})
	trials, err := readJSONInputs[wire.Trial](ctx, env, a.Stage.Inputs)
	if err != nil {
		return r, err
	}
	result, err := tunedResult(study, trials)
	if err != nil {
		return r, err
	}
	env.Logger.Info("tuned", "trials", len(trials), "best_trial", result.Number, "value", result.Value)
	text, err := json.Marshal(result.Best)
	if err != nil {
		return r, fmt.Errorf("encode best settings: %w", err)
	}
	hash, err := lake.Write(ctx, env.Blobs, text)
	if err != nil {
		return r, fmt.Errorf("store best settings: %w", err)
	}
	r.Outputs = map[string]string{"best": hash}
	r.Result, err = task.EncodeResult("tune", result)
	return r, err
}

// tunedResult returns the result of a study. A trial without a result counts as failed.
func tunedResult(study tune.Study, trials map[string]wire.Trial) (result wire.Tuned, err error) {
	var results []tune.Result
	byRung := map[[2]int]wire.Trial{}
	for _, t := range trials {
		results = append(results, tune.Result{Number: t.Number, Rung: t.Rung, Value: t.Value})
		byRung[[2]int{t.Number, t.Rung}] = t
		result.Trials = append(result.Trials, t)
	}
	slices.SortFunc(result.Trials, func(a, b wire.Trial) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.Rung, b.Rung))
	})
	failed := map[[2]int]bool{}
	walk := study.Walk()
	for start, done := walk.Next(results); !done; start, done = walk.Next(results) {
		before := len(failed)
		for _, a := range start {
			at := [2]int{a.Number, a.Rung}
			if _, ok := byRung[at]; !ok && !failed[at] {
				failed[at] = true
				results = append(results, tune.Result{Number: a.Number, Rung: a.Rung, Failed: true})
			}
		}
		if len(failed) == before {
			return result, task.Inputf("tune: the trials do not belong to this study")
		}
	}
	number, value, ok := study.Best(results)
	if !ok {
		return result, task.Inputf(`tune: all of the study's %d trials failed; "tune trials" shows why, `+
			`and "job retry --from tune" runs them again`, len(failed))
	}
	result.Number = number
	result.Value = value
	result.Failed = len(failed)
	result.Importance = study.Importance(results)
	result.Best = byRung[[2]int{number, 0}].Params
	return result, nil
}

// readJSONInputs decodes the JSON inputs of a stage that collects other stages' results, and returns them by input
// name.
func readJSONInputs[T any](ctx context.Context, env task.Env, in map[string]string) (map[string]T, error) {
	all := make(map[string]T, len(in))
	for _, name := range slices.Sorted(maps.Keys(in)) {
		text, err := lake.Read(ctx, env.Blobs, in[name])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		var v T
		if err := json.Unmarshal(text, &v); err != nil {
			return nil, task.Inputf("%s: %v", name, err)
		}
		all[name] = v
	}
	return all, nil
}
