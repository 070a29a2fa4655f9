package evaluate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
	"cohort/dkt/checkpoint"
	"cohort/worker/model/startermodel"
	"cohort/worker/task"
	"cohort/worker/train"
)

// RegisterStarter writes the weights and the manifest of a starter version. It outputs nothing if a trained version is
// in production.
//
// The manifest names neither the job file nor the binary. Every run therefore registers the same version, until the
// course or the starter's settings change.
func RegisterStarter(ctx context.Context, env task.Env, a wire.Assignment) (r wire.TaskResult, err error) {
	s, err := train.SettingsOf[wire.RegisterSettings](a.Stage)
	if err != nil {
		return r, err
	}
	replaced, err := hasTrainedProduction(ctx, env, s.Name)
	if err != nil || replaced {
		return r, err
	}
	file, err := startermodel.Weights()
	if err != nil {
		return r, fmt.Errorf("encode the starter's weights: %w", err)
	}
	weights, _, err := env.Blobs.Put(ctx, file)
	if err != nil {
		return r, fmt.Errorf("store the starter's weights: %w", err)
	}
	_, m, err := checkpoint.LoadWeights(ctx, env.Blobs, weights)
	if err != nil {
		return r, err
	}
	return storeManifest(ctx, env, wire.ModelManifest{
		FormatVersion: 1, Model: s.Name, Weights: weights, WeightsHash: m.Hash, Engine: fusedKernels,
		Skills: []string{}, Window: s.Window, MultiSkill: s.MultiSkill, Spec: s.Model, CourseSettings: s.CourseSettings,
		ConfirmsProgress: a.Stage.CodeLevel() >= featurelevel.StudentProgress,
	})
}

// hasTrainedProduction reports whether a model's production version is a trained version.
func hasTrainedProduction(ctx context.Context, env task.Env, model string) (bool, error) {
	versions, err := env.Registry.Versions(ctx, model)
	if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Code == wire.CodeNotFound {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("cannot list the versions of model %s: %w", model, err)
	}
	return slices.ContainsFunc(versions, func(v wire.ModelVersion) bool {
		return v.Stage == wire.Production && v.External == nil && !v.Starter
	}), nil
}
