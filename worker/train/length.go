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
)

// minCycleGain applies if a run chooses its length. Training ends after the first restarted learning-rate cycle that lowers
// the validation log loss by less than this, in nats per answer. DESIGN.md has the measurements.
const minCycleGain = 0.003

const (
	// keepGainPerAnswer, divided by the square root of the number of validation answers, is the gain for which an epoch after a
	// restart is kept. That is about one and a half standard errors of the validation log loss.
	keepGainPerAnswer = 0.7
	// minTransfer is the value of dkt.Config.MinTransfer.
	minTransfer = 1.0 / 3
	// minTransferAnswers is the number of validation answers below which the transfer is too noisy to end a run.
	minTransferAnswers = 20_000
)

// applyLength implements train.length, after applySchedule. The job's settings select the rule, not the stage's version, because a
// stored model version is reproduced by the newest stage.
func applyLength(c *dkt.Config, t jobfile.TrainSpec, train Size, validAnswers int64) {
	if !t.ChoosesLength() {
		return
	}
	c.Epochs = t.MaxEpochs()
	c.Rate.Restarts = true
	c.MinGain = minCycleGain
	if t.Length == jobfile.LengthAuto {
		return
	}
	adaptLengthRule(c, validAnswers)
	if t.Length == jobfile.LengthScaled && isMaxBatch(t, c.Batch) {
		shortenCycles(c, train.Sequences)
	}
}

// adaptLengthRule implements jobfile.LengthAdaptive.
func adaptLengthRule(c *dkt.Config, validAnswers int64) {
	c.KeepGain = min(keepGainPerAnswer/math.Sqrt(float64(validAnswers)), minCycleGain)
	if validAnswers >= minTransferAnswers {
		c.MinTransfer = minTransfer
	}
}

// firstCycleSteps is the length of the first learning-rate cycle with jobfile.LengthScaled. DESIGN.md has the measurements.
const firstCycleSteps = 1000

// shortenCycles implements jobfile.LengthScaled for a training set with the given number of sequences. The first cycle gets the
// number of epochs that is nearest to firstCycleSteps, if that is fewer than it has.
func shortenCycles(c *dkt.Config, sequences int) {
	wanted := firstCycleSteps * c.Batch * c.Accumulate
	epochs := max((wanted+sequences/2)/sequences, 1)
	if epochs >= c.Rate.Falls {
		return
	}
	c.Rate.Falls = epochs
	c.Epochs = lastCycleEnd(*c)
	// The transfer is measured on epochs 4 to 6. In earlier epochs, the training loss still includes the fall from the initial weights.
	c.MinTransfer = 0
}

// lastCycleEnd returns the last epoch up to c.Epochs that ends a cycle. Stopping within a cycle would waste its epochs, because the
// learning rate is still high.
func lastCycleEnd(c dkt.Config) int {
	limit := c.Epochs
	c.Epochs = math.MaxInt
	end := c.Rate.Falls
	for c.PlannedEpochs(end) <= limit {
		end = c.PlannedEpochs(end)
	}
	return end
}

// lengthFile is the name of the file that a training stage outputs if it chooses its length, and that its
// cross-validation folds read.
const lengthFile = "length"

// chosenLength is the content of lengthFile.
type chosenLength struct {
	Epochs int `json:"epochs"`
	// FirstCycle is the number of epochs of the first cycle. It is set only for jobfile.LengthScaled, with which a fold's smaller
	// training set could give other cycles, and Epochs would then not be the end of a cycle.
	FirstCycle int `json:"first_cycle,omitempty"`
}

// putLength stores the number of epochs that the training run chose, and returns the hash of the file.
func (j *Job) putLength(ctx context.Context, st *dkt.State) (string, error) {
	chosen := chosenLength{Epochs: j.config.UsefulEpochs(st.History)}
	if j.length == jobfile.LengthScaled {
		chosen.FirstCycle = j.config.Rate.Falls
	}
	text, err := json.Marshal(chosen)
	if err != nil {
		return "", fmt.Errorf("encode training length: %w", err)
	}
	hash, err := lake.Write(ctx, j.env.Blobs, text)
	if err != nil {
		return "", fmt.Errorf("store training length: %w", err)
	}
	return hash, nil
}

// adoptLength makes the job train for the number of epochs that another training run chose, instead of choosing its
// own.
func (j *Job) adoptLength(ctx context.Context, hash string) error {
	text, err := lake.Read(ctx, j.env.Blobs, hash)
	if err != nil {
		return fmt.Errorf("read training length: %w", err)
	}
	var chosen chosenLength
	if err := json.Unmarshal(text, &chosen); err != nil {
		return inputf("the file with the training length (blob %s) is corrupt: %v", hash, err)
	}
	j.config.Epochs = chosen.Epochs
	j.config.Rate.Falls = cmp.Or(chosen.FirstCycle, j.config.Rate.Falls)
	j.config.MinGain = 0
	j.config.KeepGain = 0
	return nil
}

// lengthNote explains the planned number of epochs in progress reports. It is empty if the length is fixed.
func lengthNote(c dkt.Config, planned int) string {
	switch {
	case !c.ChoosesLength():
		return ""
	case planned <= c.PlannedEpochs(0):
		return "training is extended if validation loss keeps falling"
	default:
		return fmt.Sprintf("extended to %d epochs because validation loss is still falling", planned)
	}
}
