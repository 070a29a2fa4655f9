package evaluate

import (
	"context"
	"errors"
	"fmt"

	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt/baseline"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/worker/model"
	"cohort/worker/task"
	"cohort/worker/team"
	"cohort/worker/train"
)

// FitBaseline fits the logistic baseline for a later test or evaluation, which has the same settings. If the stage has a
// dataset, it also fits the curriculum, which needs no weights either.
func FitBaseline(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	s, err := train.SettingsOf[wire.TestSettings](a.Stage)
	if err != nil {
		return r, err
	}
	if s, err = tunedSettings(ctx, env, a.Stage.Inputs, s); err != nil {
		return r, err
	}
	data, err := loadTestData(ctx, env, a.Stage.Inputs, s)
	if _, isInvalid := errors.AsType[*model.InputError](err); isInvalid {
		return r, nil // the training or the evaluation reports it, so that a job always fails in the same stage
	}
	if err != nil {
		return r, err
	}
	c := &comparison{env: env, a: a, s: wire.EvaluateSettings{TestSettings: s}, data: data, test: data.Parts[sequence.Test]}
	return c.storeFits(ctx)
}

// storeFits stores the outputs of FitBaseline. The fits run side by side if the worker has an idle core.
func (c *comparison) storeFits(ctx context.Context) (r wire.TaskResult, err error) {
	var p team.Plan
	var logisticHash, curriculumHash string
	team.AddPart(&p, costOfLogistic, &logisticHash, func() (string, error) { return c.storeLogistic(ctx) })
	threads := c.env.Threads(1) // returns the cores that loading the data has borrowed
	if dataset := c.a.Stage.Inputs["dataset"]; dataset != "" {
		threads = c.env.Threads(2)
		team.AddPart(&p, 1, &curriculumHash, func() (string, error) {
			defer c.env.Threads(1) // returns the borrowed core, because the regression takes longer
			return storeCurriculum(ctx, c.env.Blobs, dataset)
		})
	}
	if err := c.team.Run(ctx, threads, &p); err != nil {
		return r, err
	}
	r.Outputs = map[string]string{logistic: logisticHash}
	if curriculumHash != "" {
		r.Outputs[curriculumFile] = curriculumHash
	}
	return r, nil
}

// storeLogistic fits the logistic regression, and returns the hash of its file.
func (c *comparison) storeLogistic(ctx context.Context) (hash string, err error) {
	answers, err := readAnswers(ctx, c.env, c.data)
	if err != nil {
		return "", err
	}
	hash, err = lake.Write(ctx, c.env.Blobs, c.fitLogistic(c.plainSets(answers)).Encode())
	if err != nil {
		return "", fmt.Errorf("store the logistic regression: %w", err)
	}
	return hash, nil
}

func (c *comparison) fitLogistic(sets plainSets) *baseline.Fitted {
	c.env.Progress(wire.Progress{Message: "fitting the baselines"})
	return baseline.Fit(sets.training, c.logisticOptions(sets))
}

func (c *comparison) logisticOptions(sets plainSets) baseline.Options {
	return baseline.Options{Skills: len(c.data.Skills), Items: sets.items, Seed: c.s.Train.Seed}
}

// measureLogistic returns the metrics of the logistic regression. It first fits the regression, unless an earlier stage has done so.
func (c *comparison) measureLogistic(ctx context.Context, sets plainSets) (m metric.Binary, err error) {
	fitted, err := c.loadLogistic(ctx, sets)
	if err == nil {
		m, err = fitted.Score(sets.test)
	}
	if err != nil {
		return m, fmt.Errorf("logistic regression: %w", err)
	}
	return m, nil
}

func (c *comparison) loadLogistic(ctx context.Context, sets plainSets) (*baseline.Fitted, error) {
	hash := c.a.Stage.Inputs[logistic]
	if !lake.ValidHash(hash) {
		return c.fitLogistic(sets), nil
	}
	data, err := lake.Read(ctx, c.env.Blobs, hash)
	if err != nil {
		return nil, err
	}
	return baseline.Decode(data, c.logisticOptions(sets))
}
