package evaluate

import (
	"context"
	"fmt"
	"math"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/worker/task"
)

func hasBothOutcomes(set *sequence.Set) bool {
	right := set.Right()
	return slices.Contains(right, 0) && slices.Contains(right, 1)
}

// skipFold returns the result of a cross-validation fold that has no AUC.
func skipFold(ctx context.Context, env task.Env, split wire.Split) (r wire.TaskResult, err error) {
	env.Logger.Info("skipped a fold that lacks correct or wrong answers", "fold", split.Fold)
	r.Result = []byte("{}")
	hash, err := lake.Write(ctx, env.Blobs, r.Result)
	r.Outputs = map[string]string{"test": hash}
	return r, err
}

// addAUCError sets the standard error of a fold's AUC. z holds the logits of the fold's answers.
func (out *testResult) addAUCError(c *comparison, z []float32) error {
	if c.s.Split.Folds == 0 {
		return nil
	}
	c.listAnswers()
	influence, err := metric.NewInfluence(z, c.paired.Right, c.paired.Student)
	if err != nil {
		return fmt.Errorf("measure the noise of the fold's AUC: %w", err)
	}
	students := float64(len(influence.Students))
	if students < 2 {
		return nil
	}
	squares := 0.0
	for _, own := range influence.Students {
		squares += float64(own * own) // the conversion prevents a fused multiply-add
	}
	out.AUCError = math.Sqrt(squares * students / (students - 1))
	return nil
}
