package stage

import (
	"context"
	"encoding/json"
	"fmt"
	"math"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/task"
)

// runCross collects the results of the folds of a cross-validation.
func runCross(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	set, err := task.Settings[wire.CrossSettings](a.Stage)
	if err != nil {
		return r, err
	}
	env.Progress(wire.Progress{Message: "gathering folds"})
	type tested struct {
		Test struct {
			AUC float64 `json:"auc"`
		} `json:"test"`
	}
	folds, err := readJSONInputs[tested](ctx, env, a.Stage.Inputs)
	if err != nil {
		return r, err
	}
	var auc []float64
	for k := 1; k <= set.Folds; k++ {
		fold, ok := folds[jobfile.FoldStage(k)]
		if !ok {
			return r, task.Inputf("cross_validate: fold %d of %d is missing", k, set.Folds)
		}
		auc = append(auc, fold.Test.AUC)
	}
	spread := spreadOf(auc)
	env.Logger.Info("cross-validated", "folds", set.Folds, "mean_auc", spread.Mean, "spread", spread.Spread)
	text, err := json.Marshal(spread)
	if err != nil {
		return r, fmt.Errorf("encode folds: %w", err)
	}
	hash, err := lake.Write(ctx, env.Blobs, text)
	if err != nil {
		return r, fmt.Errorf("store folds: %w", err)
	}
	r.Outputs = map[string]string{"cross": hash}
	r.Result, err = task.EncodeResult("cross", spread)
	return r, err
}

// spreadOf summarizes the folds' AUCs by their mean and their spread. The spread is the standard deviation divided by
// the mean.
func spreadOf(auc []float64) wire.Crossed {
	c := wire.Crossed{AUC: auc}
	for _, a := range auc {
		c.Mean += a / float64(len(auc))
	}
	sum := 0.0
	for _, a := range auc {
		sum += float64((a - c.Mean) * (a - c.Mean))
	}
	if len(auc) > 1 && c.Mean > 0 {
		c.Spread = math.Sqrt(sum/float64(len(auc)-1)) / c.Mean
	}
	return c
}
