package stage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"cohort/coordinator/experiments/datasplit"
	"cohort/coordinator/wire"
	"cohort/dataplane"
	"cohort/dataplane/lake"
	"cohort/dkt/input"
	"cohort/dkt/sequence"
	"cohort/worker/task"
)

// addInputs computes each answer's model.inputs (difficulty level and response-time bin), and returns the bin
// boundaries. The boundaries are fitted on the training students.
func addInputs(
	ctx context.Context, env task.Env, in map[string]string, s wire.ShardSettings, a *lake.Answers,
) (*dataplane.Inputs, error) {
	if s.Split == nil {
		return nil, task.Inputf("settings: inputs %v need a split, because their encoding is fitted on the training students only", s.Inputs)
	}
	env.Progress(wire.Progress{Message: "fitting the model's inputs"})
	o := input.DefaultOptions()
	o.Names = s.Inputs
	var err error
	if o.Trains, err = trainingStudents(ctx, env.Blobs, in["folds"], *s.Split); err != nil {
		return nil, err
	}
	f, err := input.Add(input.Answers{Items: a.Items, Students: a.Students}, len(a.Skills), o)
	if missing, ok := errors.AsType[*input.MissingError](err); ok {
		return nil, task.Inputf("%v", missing)
	}
	if err != nil {
		return nil, err
	}
	if f.Items != nil {
		text, err := json.Marshal(f.Items)
		if err != nil {
			return nil, fmt.Errorf("encode items: %w", err)
		}
		if f.Inputs.Items, err = lake.Write(ctx, env.Blobs, text); err != nil {
			return nil, fmt.Errorf("store items: %w", err)
		}
	}
	env.Logger.Info("inputs fitted", "inputs", s.Inputs, "items", len(f.Items), "levels", len(f.Inputs.Levels)+1,
		"paces", len(f.Inputs.Paces)+1)
	return f.Inputs, nil
}

// trainingStudents returns a function that reports whether a student is in the training part. It uses the fold table if
// there is one, and otherwise the student's hash.
func trainingStudents(
	ctx context.Context, b lake.Blobs, folds string, s wire.Split,
) (func(student string) bool, error) {
	partOf, err := datasplit.PartByStudent(ctx, b, folds, s)
	if err != nil {
		return nil, err
	}
	return func(student string) bool {
		p, ok := partOf(student)
		if s.Folds > 0 {
			p = sequence.PartOfFold(student, s.Seed, s.Folds, s.Fold, p)
		}
		return ok && p == sequence.Train
	}, nil
}
