package evaluate

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
	"cohort/dataplane/lake"
	"cohort/dkt"
	"cohort/dkt/checkpoint"
	"cohort/dkt/input"
	"cohort/dkt/metric"
	"cohort/dkt/sequence"
	"cohort/kernels"
	"cohort/worker/train"
)

// tested is the result of a test, as JSON.
type tested struct {
	Test metric.Binary `json:"test"`
	// BySkill measures the same answers where the model is told their skills and not their items; nil
	// for a model that does not read items. That is what replicas say of each skill.
	BySkill   *metric.Binary           `json:"test_by_skill,omitempty"`
	Baselines map[string]metric.Binary `json:"baselines,omitempty"`
	// StudentGroups is nil for a fold of a cross-validation, and if the dataset has no group columns.
	StudentGroups []wire.StudentGroup `json:"student_groups,omitempty"`
}

var _ = train.Handle(stagekind.Test, Test)

// Test measures a model on the students of the test part. If the job wants that, it measures
// baselines on the same answers.
func Test(ctx context.Context, env train.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	s, err := train.SettingsOf[wire.TestSettings](a.Stage)
	if err != nil {
		return r, err
	}
	if s, err = tunedSettings(ctx, env, a.Stage.Inputs, s); err != nil {
		return r, err
	}
	data, err := train.LoadCorpus(ctx, env, a.Stage.Inputs, s.Split, s.Window, s.Model)
	if err != nil {
		return r, err
	}
	p, m, err := loadWeights(ctx, env, a.Stage.Inputs["weights"], data)
	if err != nil {
		return r, err
	}
	e, err := train.NewEngine(env, a, p.Shape, s.Model, s.Train)
	if err != nil {
		return r, err
	}
	defer e.Close() //nolint:errcheck // nothing to lose
	env.Progress(wire.Progress{Message: "testing"})
	var out tested
	set := data.Parts[sequence.Test]
	z, err := correctedLogits(e, p, set, data.Corrections(m))
	if err != nil {
		return r, fmt.Errorf("test: %w", err)
	}
	if out.Test, err = metric.Compute(z, set.Right()); err != nil {
		return r, fmt.Errorf("test: %w", err)
	}
	env.Logger.Info("tested", "auc", out.Test.AUC, "accuracy", out.Test.Accuracy, "f1", out.Test.F1,
		"log_loss", out.Test.LogLoss, "answers", out.Test.Answers)
	if out.BySkill, err = measureBySkill(ctx, e, p, data.Parts[sequence.Test]); err != nil {
		return r, err
	}
	if s.Split.Folds == 0 {
		if out.StudentGroups, err = measureStudentGroups(ctx, env.Blobs, data.Set.Dataset, set, z, s.Train.Seed); err != nil {
			return r, err
		}
	}
	if s.Baselines {
		env.Progress(wire.Progress{Message: "fitting the baselines"})
		if out.Baselines, err = measureBaselines(ctx, env, data, s.Train.Seed); err != nil {
			return r, err
		}
	}
	r.Outputs = map[string]string{}
	if a.Stage.CodeVersion() >= testPredictions {
		made := prediction{data: data, test: set, logits: z, fold: s.Split.Fold, withIDs: storesIDs(a.Stage)}
		if data.ItemNames == nil {
			if made.answers, err = readAnswers(ctx, env, data); err != nil {
				return r, err
			}
		}
		if r.Outputs[outputPredictions], err = made.store(ctx, env.Blobs); err != nil {
			return r, err
		}
	}
	if r.Result, err = json.Marshal(out); err == nil && s.Split.Folds > 0 { // the cross stage gathers them
		r.Outputs["test"], err = lake.Write(ctx, env.Blobs, r.Result)
	}
	return r, err
}

// correctedLogits returns the logits of a set's predicted answers, with the model's corrections of questions.
func correctedLogits(e dkt.Predictor, p *kernels.Params, set *sequence.Set, c train.Corrections) ([]float32, error) {
	z, err := dkt.Predict(e, p, set)
	if err == nil {
		c.Apply(set, z)
	}
	return z, err
}

// loadWeights loads weights, and returns an *train.InputError if they do not fit the data.
func loadWeights(ctx context.Context, env train.Env, hash string, c *train.Corpus) (*kernels.Params, checkpoint.Model, error) {
	p, m, err := checkpoint.LoadWeights(ctx, env.Blobs, hash)
	if err != nil {
		return nil, m, err
	}
	if p.Shape.Skills != len(c.Skills) {
		return nil, m, inputf("weights %s were trained on %d skills, but the data has %d", hash, p.Shape.Skills, len(c.Skills))
	}
	if want := input.Vocabulary(len(c.Skills), c.Inputs).Shape(p.Shape); p.Shape != want {
		return nil, m, inputf("weights %s expect different inputs than the data has: their shape is %+v, but the data requires %+v", hash, p.Shape, want)
	}
	if !slices.Equal(m.Items, c.Items) {
		return nil, m, inputf("weights %s were trained on %d items, but the training set has a different list of %d items", hash, len(m.Items), len(c.Items))
	}
	return p, m, nil
}

// tunedSettings returns a test's settings, with those that a study chose in place of their own.
func tunedSettings(
	ctx context.Context, env train.Env, in map[string]string, s wire.TestSettings,
) (wire.TestSettings, error) {
	merged, err := train.TunedSettings(ctx, env, in, wire.TrainSettings{Model: s.Model, Train: s.Train})
	s.Model, s.Train = merged.Model, merged.Train
	return s, err
}
