package train

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/worker/task"
)

// Trial runs one rung (a stretch of epochs) of a hyperparameter trial. It resumes from this rung's own checkpoint if
// there is one, or else from the final state of the previous rung, and trains up to the rung's number of epochs. The
// learning rate follows the schedule of the whole trial, so running rung by rung gives the same weights as one
// uninterrupted run.
func Trial(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	if a.Round == nil {
		return r, errors.New("the trial's task was assigned without a training round")
	}
	trial, err := SettingsOf[wire.TrialSettings](a.Stage)
	if err != nil {
		return r, err
	}
	s, err := overlaySettings(trial.TrainSettings, trial.Params)
	if err != nil {
		return r, err
	}
	j, err := openJob(ctx, env, a, s)
	if err != nil {
		return r, err
	}
	defer j.Close()
	isLastRung := trial.Epochs >= j.config.Epochs
	// Stop at the end of this rung. The learning-rate schedule still spans the whole trial.
	j.config.Epochs = trial.Epochs

	from := a.Round.From
	if from == "" {
		from = a.Stage.Inputs["state"]
	}
	st, err := j.Restore(ctx, from)
	if err != nil {
		return r, err
	}
	st.Extend(j.config)
	if err := newMember(ctx, j, a, st).train(ctx); err != nil {
		return r, err
	}

	r, err = j.Finish(ctx, st)
	if err != nil {
		return r, err
	}
	if !isLastRung {
		r.Outputs["state"], err = putState(ctx, env, st, "")
		if err != nil {
			return r, fmt.Errorf("store state: %w", err)
		}
	}
	err = addTrial(ctx, env, &r, wire.Trial{
		Number:  trial.Number,
		Rung:    trial.Rung,
		Epochs:  st.Epoch,
		Value:   st.BestValid.AUC,
		Params:  trial.Params,
		Weights: st.BestHash,
	})
	return r, err
}

// addTrial stores the trial's outcome as the output "trial", and adds it to the task's result. The stored outcome
// contains no timings, so it is deterministic.
func addTrial(ctx context.Context, env task.Env, r *wire.TaskResult, trial wire.Trial) error {
	text, err := json.Marshal(trial)
	if err != nil {
		return fmt.Errorf("encode trial: %w", err)
	}
	r.Outputs["trial"], err = lake.Write(ctx, env.Blobs, text)
	if err != nil {
		return fmt.Errorf("store trial: %w", err)
	}

	// Decoding both JSON objects into one map merges their fields.
	var merged map[string]json.RawMessage
	for _, object := range [][]byte{r.Result, text} {
		if err := json.Unmarshal(object, &merged); err != nil {
			return fmt.Errorf("encode result: %w", err)
		}
	}
	r.Result, err = json.Marshal(merged)
	return err
}
