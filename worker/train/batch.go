package train

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"

	"cohort/coordinator/jobfile"
	"cohort/dataplane/lake"
	"cohort/dkt"
	"cohort/worker/task"
)

// The constants of BatchAndRate. DESIGN.md has the measurements.
const (
	fewAnswers    = 100_000 // a training set with fewer answers gets a smaller batch, and thus more steps
	baseBatch     = 32
	baseRate      = 0.01
	countedEpochs = 6 // see batchRule.minSteps
)

// batchRule has the limits within which a value of train.batch_scaling grows the batch and the learning rate.
type batchRule struct {
	perMillion   int // sequences per step, for each full million training answers
	maxSequences int // per step
	maxAnswers   int // per step, for exact sums; an answer can contribute twice to one gradient entry
	minSteps     int // in the first countedEpochs epochs; with fewer steps, the model loses accuracy
	maxRate      float64
}

// batchRuleOf returns the rule of a value of train.batch_scaling, or false if the batch does not grow.
func batchRuleOf(scaling string) (batchRule, bool) {
	if scaling == jobfile.BatchScalingLarge {
		return batchRule{
			perMillion:   256,
			maxSequences: 1280,
			maxAnswers:   jobfile.MaxStepContributions / 2,
			minSteps:     450,
			maxRate:      0.06,
		}, true
	}
	auto := batchRule{
		perMillion:   64,
		maxSequences: 320,
		maxAnswers:   jobfile.MaxContributions / 2,
		minSteps:     1800,
		maxRate:      0.02,
	}
	return auto, scaling == jobfile.BatchScalingAuto
}

// largestBatch returns the largest multiple of baseBatch that stays within the rule's limits, and at least baseBatch.
// The limits apply to a whole step, which consists of t.Accumulate batches.
func (r batchRule) largestBatch(t jobfile.TrainSpec, data Size, window int) int {
	byDataSize := int(data.Answers/1_000_000) * r.perMillion
	byMinSteps := data.Sequences * min(t.Epochs, countedEpochs) / r.minSteps
	byMaxAnswers := r.maxAnswers / window
	return batchOfStep(t, min(byDataSize, byMinSteps, byMaxAnswers, r.maxSequences))
}

// batchOfStep returns the largest multiple of baseBatch with which a step has at most the given number of sequences, and at least
// baseBatch.
func batchOfStep(t jobfile.TrainSpec, sequences int) int {
	batch := sequences / max(t.Accumulate, 1)
	return max(batch/baseBatch, 1) * baseBatch
}

// isMaxBatch reports whether a batch size is the maximum of train.batch_scaling large. It does not ask whether t sets the batch,
// because a model's manifest always sets it, and must give the same weights.
func isMaxBatch(t jobfile.TrainSpec, batch int) bool {
	rule, _ := batchRuleOf(t.BatchScaling)
	return isLargeBatch(t, batch) && batch == batchOfStep(t, rule.maxSequences)
}

// Size is the size of the training part of a dataset.
type Size struct {
	Answers   int64
	Sequences int
}

// BatchAndRate returns the batch size and initial learning rate for a rekt model with the schedule jobfile.Falling.
// Values that t does not set are derived from the data size, the epochs and the window. They never depend on the number
// of workers.
func BatchAndRate(t jobfile.TrainSpec, data Size, window int) (batch int, rate float64) {
	batch = baseBatch
	rate = baseRate
	rule, grows := batchRuleOf(t.BatchScaling)
	switch {
	// A small dataset gets half the batch, and thus twice the steps.
	case data.Answers < fewAnswers:
		batch = baseBatch / 2
		rate = 2 * baseRate
	case grows && t.Batch == 0:
		batch = rule.largestBatch(t, data, window)
		rate = min(scaledRate(batch), rule.maxRate)
	}

	if t.Batch != 0 {
		batch = t.Batch
	}
	// With train.batch_scaling large, the rate follows the size of the whole step, even if t sets the batch.
	if isLargeBatch(t, batch) {
		sequencesPerStep := batch * max(t.Accumulate, 1)
		rate = min(scaledRate(sequencesPerStep), rule.maxRate)
	}
	if t.LR != 0 {
		rate = t.LR
	}
	return batch, rate
}

// isLargeBatch reports whether train.batch_scaling large changes the optimizer of a run with this batch size.
func isLargeBatch(t jobfile.TrainSpec, batch int) bool {
	return t.BatchScaling == jobfile.BatchScalingLarge && batch > baseBatch
}

// tuneForLargeBatch adapts a training run to the few, precise steps of train.batch_scaling large. Adam forgets earlier
// gradients sooner, and a warm-up makes the high learning rate safe. The validation set of such a log is large too, so
// the members share its metrics.
func tuneForLargeBatch(c *dkt.Config) {
	c.Beta1 = 0.8
	c.Beta2 = 0.95
	c.Rate.Warmup = 30
	c.SharedMetrics = true
}

// scaledRate returns baseRate·√(batch/baseBatch), rounded to three decimals. IEEE 754 defines the result of each
// operation, so all machines compute the same rate.
func scaledRate(batch int) float64 {
	return math.Round(1000*baseRate*math.Sqrt(float64(batch)/baseBatch)) / 1000
}

// batchFile is the name of the file that a training stage with train.batch_scaling outputs, and that the register stage
// reads.
const batchFile = "batch"

// chosenBatch is the content of batchFile.
type chosenBatch struct {
	Batch    int     `json:"batch"`
	LR       float64 `json:"lr"`
	Patience int     `json:"patience,omitempty"` // only for jobfile.PatienceBySize
}

// putBatch stores the settings that the training run has chosen, and returns the hash of the file.
func (j *Job) putBatch(ctx context.Context) (string, error) {
	chosen := chosenBatch{Batch: j.config.Batch, LR: j.config.Rate.Base}
	if j.hasPatience {
		chosen.Patience = j.config.Patience
	}
	text, err := json.Marshal(chosen)
	if err != nil {
		return "", fmt.Errorf("encode batch size: %w", err)
	}
	hash, err := lake.Write(ctx, j.env.Blobs, text)
	if err != nil {
		return "", fmt.Errorf("store batch size: %w", err)
	}
	return hash, nil
}

// WithChosenBatch returns t with the batch size, learning rate and patience that the training run used, read from the input
// "batch". It returns t unchanged if there is no such input.
func WithChosenBatch(ctx context.Context, env task.Env, inputs map[string]string, t jobfile.TrainSpec) (jobfile.TrainSpec, error) {
	hash := inputs[batchFile]
	if hash == "" {
		return t, nil
	}
	text, err := lake.Read(ctx, env.Blobs, hash)
	if err != nil {
		return t, fmt.Errorf("read batch size: %w", err)
	}
	var chosen chosenBatch
	if err := json.Unmarshal(text, &chosen); err != nil {
		return t, inputf("the file with the batch size (blob %s) is corrupt: %v", hash, err)
	}
	t.Batch = chosen.Batch
	t.LR = chosen.LR
	t.Patience = cmp.Or(chosen.Patience, t.Patience)
	return t, nil
}
